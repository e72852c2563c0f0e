# Scrapes a cluster that has keys and its own certificates, as `troupe init` makes it.
# Paths are relative to this file.
global:
  scrape_interval: 10s
  evaluation_interval: 10s

rule_files:
  - troupe.rules.yml

alerting:
  alertmanagers:
    - static_configs:
        - targets: ["127.0.0.1:9093"]

scrape_configs:
  # One job for each cluster. The rules expect its name to begin with "troupe".
  - job_name: troupe
    scheme: https
    tls_config:
      ca_file: troupe-ca.pem  # troupe key ca
    authorization:
      credentials_file: troupe-viewer.key  # troupe key make --role viewer
    static_configs:
      - targets: ["10.0.0.1:8400", "10.0.0.2:8400", "10.0.0.3:8400"]
