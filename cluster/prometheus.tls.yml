# Like prometheus.yml, but for brokers with compose.tls.yml. Used by compose.metrics.tls.yml.
global:
  scrape_interval: 10s
  evaluation_interval: 10s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: stratalog
    scheme: https
    tls_config:
      ca_file: /certs/ca.crt
      cert_file: /certs/client.crt
      key_file: /certs/client.key
    static_configs:
      - targets: [broker-1:9644, broker-2:9644, broker-3:9644]
