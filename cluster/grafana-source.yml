# Where Grafana finds Prometheus.
apiVersion: 1
datasources:
  - name: Prometheus
    type: prometheus
    url: http://prometheus:9090
    isDefault: true
    jsonData:
      # Matches scrape_interval in prometheus.yml.
      timeInterval: 10s
