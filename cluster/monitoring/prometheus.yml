# Prometheus configuration for a kitchen from `brigade init`, and a main backend from `brigade backend init`. Every node serves the metrics
# of the whole kitchen. Without TLS, use http, and remove the lines with `tls_config`.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - alerts.yml

# To deliver the alerts, run an Alertmanager, and enable these lines.
# alerting:
#   alertmanagers: [{ static_configs: [{ targets: ["127.0.0.1:9093"] }] }]

scrape_configs:
  - job_name: brigade
    scheme: https
    # `brigade ctl tokens add --name prometheus --role viewer` creates the token. Store it in a file that only Prometheus can read.
    authorization: &token { type: Bearer, credentials_file: /etc/prometheus/brigade-token }
    tls_config: &kitchen { ca_file: /etc/prometheus/brigade-ca.pem }
    # Each node lists all current nodes, with the label `kitchen`. Any node answers to the kitchen's name. Prometheus's own builds
    # can't resolve a .local name. With those, write one node's address, and change it when that node is replaced.
    http_sd_configs:
      - { url: "https://main-street.local:7400/v1/cluster/targets", authorization: *token, tls_config: *kitchen }

  - job_name: brigade-backend
    scheme: https
    tls_config: { ca_file: /etc/prometheus/brigade-backend-ca.pem }
    static_configs:
      - targets: ["10.0.1.10:8443"]
