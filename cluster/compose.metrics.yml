# Adds Prometheus with the alerts of docs/operations/monitoring.md, and Grafana with the dashboard:
#   docker compose -f docker-compose.yml -f cluster/compose.metrics.yml up -d
# Neither asks for a password, so both are published on 127.0.0.1 only.
services:
  prometheus:
    image: ${STRATALOG_PROMETHEUS_IMAGE:-prom/prometheus:v2.53.0}
    restart: unless-stopped
    ports: ["127.0.0.1:${STRATALOG_PROMETHEUS_PORT:-9090}:9090"]
    volumes:
      - ./cluster/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./cluster/alerts.yml:/etc/prometheus/alerts.yml:ro
      - prometheus:/prometheus
  grafana:
    image: ${STRATALOG_GRAFANA_IMAGE:-grafana/grafana:11.1.0}
    restart: unless-stopped
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
    ports: ["127.0.0.1:${STRATALOG_GRAFANA_PORT:-3000}:3000"]
    volumes:
      - ./cluster/grafana-source.yml:/etc/grafana/provisioning/datasources/stratalog.yml:ro
      - ./cluster/grafana-folder.yml:/etc/grafana/provisioning/dashboards/stratalog.yml:ro
      - ./cluster/grafana-dashboard.json:/var/lib/stratalog-dashboards/stratalog.json:ro

volumes:
  prometheus:
