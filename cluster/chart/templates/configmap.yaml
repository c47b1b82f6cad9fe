apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "stratalog.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "stratalog.labels" . | nindent 4 }}
data:
  broker.yaml: | {{- include "stratalog.settings" . | nindent 4 }}
  {{- if (.Values.restore | default dict).clusterId }}
  # The pods that the first one asks before it restores. As arguments they would restart all pods at a resize.
  peers: |
    {{- range untilStep 2 (int (add1 .Values.replicas)) 1 }}
    {{ ternary "https" "http" $.Values.tls.enabled }}://{{ include "stratalog.host" $ | replace "{id}" (toString .) }}:9644
    {{- end }}
  {{- end }}
