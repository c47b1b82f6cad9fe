{{- $name := include "stratalog.name" . }}
{{- $scheme := ternary "HTTPS" "HTTP" .Values.tls.enabled }}
{{- $secrets := include "stratalog.brokerSecrets" . | fromJson }}
{{- $shutdownMs := get .Values.config "shutdown.timeout.ms" | default 10000 | int64 }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "stratalog.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-brokers
  replicas: {{ .Values.replicas }}
  ordinals: { start: 1 }
  # No broker of a new cluster becomes ready until all seeds are running.
  podManagementPolicy: Parallel
  # A pod that was scaled away without a decommission still holds records that the cluster needs.
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector:
    matchLabels: {{- include "stratalog.brokers" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "stratalog.brokers" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        checksum/settings: {{ include "stratalog.settings" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "stratalog.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ add 20 (div $shutdownMs 1000) }}
      {{- $brokers := dict "matchLabels" (include "stratalog.brokers" . | fromYaml) }}
      {{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $brokers }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.placement.nodes "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $apart }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: {{ toJson $apart }} }]
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (eq .Values.placement.zones "required") }}
          labelSelector: {{ toJson $brokers }}
      {{- /* With --reuse-values, a release of an earlier chart has no such values. */}}
      {{- $restore := .Values.restore | default dict }}
      {{- if $restore.clusterId }}
      {{- if not (hasKey (include "stratalog.settings" . | fromYaml) "remote.storage.url") }}
      {{- fail "restore.clusterId needs archive.url" }}
      {{- end }}
      initContainers:
        - name: restore
          {{- include "stratalog.brokerContainer" . | nindent 10 }}
          args:
            - cluster
            - restore-once
            - /var/lib/stratalog
            - --config=/etc/stratalog/settings/broker.yaml
            - {{ print "--cluster-id=" $restore.clusterId | quote }}
            - --peers-file=/etc/stratalog/settings/peers
            - --execute
            {{- range $restore.args }}
            - {{ quote . }}
            {{- end }}
      {{- else if $restore.args }}
      {{- fail "restore.args needs restore.clusterId" }}
      {{- end }}
      containers:
        - name: broker
          {{- include "stratalog.brokerContainer" . | nindent 10 }}
          args: [broker, --config, /etc/stratalog/settings/broker.yaml]
          ports:
            {{- range $listener, $port := include "stratalog.listeners" . | fromJson }}
            - { name: {{ $listener | replace "." "-" }}, containerPort: {{ $port }} }
            {{- end }}
          # The port opens when the logs are recovered, which can take minutes after a crash.
          startupProbe:
            httpGet: { path: /healthz, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: { path: /healthz, port: http, scheme: {{ $scheme }} }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: "/readyz?replicas=caught-up", port: http, scheme: {{ $scheme }} }
            # A new pod has a new address. The next broker must not hand partitions over to it
            # while DNS still gives clients the old address.
            initialDelaySeconds: {{ .Values.dnsCacheSeconds }}
            periodSeconds: 2
            timeoutSeconds: 5
          # Gives the Services time to stop sending new clients here.
          lifecycle:
            preStop: { sleep: { seconds: 3 } }
      volumes:
        - name: settings
          configMap: { name: {{ $name }} }
        {{- include "stratalog.secretVolumes" $secrets | trim | nindent 8 }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.size }} } }
