{{- with .Values.serviceMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "stratalog.name" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- merge (include "stratalog.labels" $ | fromYaml) .labels | toYaml | nindent 4 }}
spec:
  # Sets job="stratalog", which the rules in cluster/alerts.yml expect.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "stratalog.brokers" $ | nindent 6 }}
  endpoints:
    - port: http
      path: /metrics
      interval: {{ .interval }}
      {{- if $.Values.tls.enabled }}
      scheme: https
      tlsConfig:
        ca: { secret: { name: {{ include "stratalog.tlsSecret" $ | quote }}, key: ca.crt } }
        # Prometheus connects by address, and all brokers have one certificate.
        serverName: {{ include "stratalog.host" $ | replace "{id}" "1" }}
      {{- end }}
      {{- if or $.Values.admin.enabled .tokenSecretName }}
      authorization:
        credentials:
          name: {{ required "/metrics needs a user: set serviceMonitor.tokenSecretName" .tokenSecretName | quote }}
          key: token
      {{- end }}
{{- end }}
{{- end }}
