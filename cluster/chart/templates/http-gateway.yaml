{{- with include "stratalog.http" . | fromJson }}
{{- $tls := $.Values.tls }}
{{- $scheme := ternary "HTTPS" "HTTP" $tls.enabled }}
{{- $pods := set (include "stratalog.instance" $ | fromYaml) "app.kubernetes.io/component" "http-gateway" }}
{{- $brokers := dict "root" $ "pattern" (print (include "stratalog.host" $) ":9095") }}
{{- $service := print .name "." $.Release.Namespace ".svc" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "stratalog.labels" $ | nindent 4 }}
spec:
  replicas: {{ .replicas }}
  selector:
    matchLabels: {{- toYaml $pods | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (deepCopy $pods) $.Values.podLabels | toYaml | nindent 8 }}
    spec:
      {{- /* The brokers' service account may have a role that opens the archive. */}}
      {{- include "stratalog.pod" (dict "Values" (omit $.Values "serviceAccountName")) | nindent 6 }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: {{ toJson $pods }} }
      containers:
        - name: http-gateway
          {{- include "stratalog.container" $ | nindent 10 }}
          args:
            - http
            - {{ print "--host=" (ternary "::" "0.0.0.0" (eq (toString (get $.Values.config "listeners.client.host")) "::")) | quote }}
            - {{ print "--brokers=" (include "stratalog.firstBrokers" $brokers) | quote }}
            - --memory={{ int .memoryMiB }}MiB
            {{- $names := list .name (trimSuffix ".svc" $service) $service (print $service "." $.Values.clusterDomain) }}
            {{- range concat $names .allowHosts }}
            - {{ print "--allow-host=" . | quote }}
            {{- end }}
            {{- if $tls.enabled }}
            - --listen-cert=/etc/stratalog/tls/tls.crt
            - --listen-key=/etc/stratalog/tls/tls.key
            - --tls-ca=/etc/stratalog/ca/ca.crt
            {{- if not $.Values.admin.enabled }}
            - --insecure
            {{- end }}
            {{- if eq $tls.clientAuth "required" }}
            - --tls-cert=/etc/stratalog/tls/tls.crt
            - --tls-key=/etc/stratalog/tls/tls.key
            {{- end }}
            {{- else }}
            - --insecure
            - --auth-insecure
            {{- end }}
          ports:
            - { name: http, containerPort: 9640 }
          # Node frees memory with a delay, so the limit is twice --memory plus Node's own 250 MiB.
          resources:
            requests: { cpu: 100m, memory: {{ int .memoryMiB }}Mi }
            limits: { memory: {{ mul 2 .memoryMiB | add 250 }}Mi }
          startupProbe:
            httpGet: { path: /healthz, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /healthz, port: http, scheme: {{ $scheme }} }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /healthz, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 5
          # Gives the Service time to stop sending new clients here.
          lifecycle:
            preStop: { sleep: { seconds: 3 } }
          {{- if $tls.enabled }}
          volumeMounts: {{- include "stratalog.secretMounts" (dict "tls" "" "ca" "") | trim | nindent 12 }}
      volumes:
        {{- include "stratalog.secretVolumes" (dict "tls" .tlsSecretName) | trim | nindent 8 }}
        # Only the CA, because the brokers' key opens the peer port.
        - name: ca
          secret:
            secretName: {{ include "stratalog.tlsSecret" $ | quote }}
            items: [{ key: ca.crt, path: ca.crt }]
          {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "stratalog.labels" $ | nindent 4 }}
    app.kubernetes.io/component: http-gateway
  annotations: {{ toJson .annotations }}
spec:
  selector: {{- toYaml $pods | nindent 4 }}
  ports:
    - { name: {{ lower $scheme }}, appProtocol: {{ lower $scheme }}, port: 9640, targetPort: http }
{{- /* Off by default, because Kubernetes refuses to evict a pod that also has its operator's own budget. */}}
{{- if .disruptionBudget }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "stratalog.labels" $ | nindent 4 }}
spec:
  maxUnavailable: 1
  # Gateways that cannot start must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- toYaml $pods | nindent 6 }}
{{- end }}
{{- if and .serviceMonitor ($.Values.serviceMonitor | default dict).enabled }}
---
# Its job is named after the Service, so the brokers' alert rules do not count the gateways.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- merge (include "stratalog.labels" $ | fromYaml) $.Values.serviceMonitor.labels | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- toYaml $pods | nindent 6 }}
  endpoints:
    - port: {{ lower $scheme }}
      path: /metrics
      interval: {{ $.Values.serviceMonitor.interval }}
      {{- if $tls.enabled }}
      scheme: https
      # The gateways' certificate may come from any CA, and a scrape of them sends no token.
      tlsConfig: { insecureSkipVerify: true }
      {{- end }}
{{- end }}
{{- end }}
