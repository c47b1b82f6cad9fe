{{- $name := include "stratalog.name" . }}
{{- $ports := include "stratalog.listeners" . | fromJson }}
# The names of the pods. Brokers need each other to become ready, and a stopping one hands its leaderships over.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-brokers
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "stratalog.labels" . | nindent 4 }}
    app.kubernetes.io/component: broker
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "stratalog.brokers" . | nindent 4 }}
  ports:
    - { name: peer, port: {{ $ports.peer }} }
    - { name: http, port: {{ $ports.http }} }
---
# Where clients begin. They then connect to each broker by its own name.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "stratalog.labels" . | nindent 4 }}
spec:
  selector: {{- include "stratalog.brokers" . | nindent 4 }}
  ports:
    {{- range $listener, $port := pick $ports "client" "kafka" "http" }}
    - { name: {{ $listener }}, port: {{ $port }} }
    {{- end }}
