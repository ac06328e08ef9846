# Prometheus configuration for docker-compose.yml. It differs from cluster/monitoring/prometheus.yml only in the names, certificates and token.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: brigade
    scheme: https
    tls_config: { ca_file: /run/brigade/ca.pem }
    authorization: { credentials_file: /run/brigade/viewer-token }
    static_configs:
      - targets: ["controller1:7400", "controller2:7400", "controller3:7400"]
        # The kitchen's name, which appears in alerts. Use the value of KITCHEN.
        labels: { kitchen: main-street }

  - job_name: brigade-backend
    scheme: https
    tls_config: { ca_file: /run/brigade/ca.pem }
    static_configs:
      - targets: ["backend:8080"]
