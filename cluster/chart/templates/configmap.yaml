apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "stratalog.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "stratalog.labels" . | nindent 4 }}
data:
  broker.yaml: | {{- include "stratalog.settings" . | nindent 4 }}
