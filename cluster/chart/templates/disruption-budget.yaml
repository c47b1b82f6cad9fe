apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "stratalog.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "stratalog.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "stratalog.brokers" . | nindent 6 }}
