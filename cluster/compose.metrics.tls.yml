# Makes Prometheus scrape over TLS with the client certificate. Use it after compose.tls.yml and
# compose.metrics.yml.
services:
  prometheus:
    volumes:
      - ./cluster/prometheus.tls.yml:/etc/prometheus/prometheus.yml:ro
      - ${STRATALOG_CERTS:-./cluster/certs}:/certs:ro
