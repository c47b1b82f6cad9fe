{{- $name := include "stratalog.name" . }}
{{- $ports := include "stratalog.listeners" . | fromJson }}
# Gives each pod its DNS name, even while it is not ready: brokers need each other to become ready,
# and a stopping broker has to hand its partitions over.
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
# The address that clients connect to first. They then connect to each broker by its own name.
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
