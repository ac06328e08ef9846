# Prometheus configuration for one kitchen and the main backend. Every replica serves the metrics of the whole kitchen.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: brigade
    # If the kitchen uses TLS (tls.dir), copy its ca.pem and enable the next two lines. Unless access.mode is `open`, also enable the third line.
    # `brigade ctl tokens add --name prometheus --role viewer` creates the token. Store the token in a file that only Prometheus can read.
    # scheme: https
    # tls_config: { ca_file: /etc/prometheus/brigade-ca.pem }
    # authorization: { credentials_file: /etc/prometheus/brigade-token }
    static_configs:
      - targets: ["10.0.0.11:7400", "10.0.0.12:7400", "10.0.0.13:7400"]
        # The kitchen's name, which appears in alerts. Use the name from the kitchen's configuration.
        labels: { kitchen: main-street }

  - job_name: brigade-backend
    static_configs:
      - targets: ["10.0.1.10:8080"]
