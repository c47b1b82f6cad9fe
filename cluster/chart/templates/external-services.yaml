{{- $name := include "stratalog.name" . }}
{{- $ports := include "stratalog.listeners" . | fromJson }}
{{- $outside := include "stratalog.outside" . | fromJson }}
{{- with .Values.external }}
{{- $external := . }}
{{- range until (ternary (int $.Values.replicas) 0 .enabled) }}
{{- $id := add1 . }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $id }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "stratalog.labels" $ | nindent 4 }}
  annotations: {{ toJson $external.annotations | replace "{id}" (toString $id) }}
spec:
  type: {{ $external.type }}
  # A broker may lead partitions before it is ready and while it stops, so it must stay reachable.
  publishNotReadyAddresses: true
  {{- if eq $external.type "LoadBalancer" }}
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  {{- end }}
  # Local preserves client addresses, which brokers use to limit connections. It does not suit a
  # custom host, which may point to any node.
  externalTrafficPolicy: {{ ternary "Cluster" "Local" (and (eq $external.type "NodePort") (not (empty $external.host))) }}
  selector:
    {{- include "stratalog.brokers" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $id }}
  ports:
    {{- range $listener, $base := $outside }}
    - name: {{ $listener | replace "." "-" }}
      port: {{ get $ports $listener }}
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $base $id }}
      {{- end }}
    {{- end }}
{{- end }}
{{- end }}
