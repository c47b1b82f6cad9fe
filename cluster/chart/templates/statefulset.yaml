{{- $name := include "stratalog.name" . }}
{{- $scheme := ternary "HTTPS" "HTTP" .Values.tls.enabled }}
{{- $secrets := include "stratalog.secrets" . | fromJson }}
{{- with .Values.archive.secretName }}{{ $_ := set $secrets "archive" . }}{{ end }}
{{- with .Values.archive.caSecretName }}{{ $_ := set $secrets "archive-ca" . }}{{ end }}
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
      containers:
        - name: broker
          {{- include "stratalog.container" . | nindent 10 }}
          args: [broker, --config, /etc/stratalog/settings/broker.yaml]
          env:
            - name: STRATALOG_NODE_ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - name: STRATALOG_MACHINE
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - name: STRATALOG_RACK
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            # A decommissioned broker stays out while its container restarts, and joins again in a new pod.
            - name: STRATALOG_REJOIN_KEY
              valueFrom: { fieldRef: { fieldPath: metadata.uid } }
            {{- if not .Values.external.host }}
            {{- range $listener, $_ := include "stratalog.outside" . | fromJson }}
            - name: STRATALOG_LISTENERS_{{ $listener | replace "." "_" | upper }}_ADVERTISED_HOST
              valueFrom: { fieldRef: { fieldPath: status.hostIP } }
            {{- end }}
            {{- end }}
            {{- include "stratalog.commandLine" . | nindent 12 }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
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
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/stratalog }
            - { name: settings, mountPath: /etc/stratalog/settings, readOnly: true }
            {{- include "stratalog.secretMounts" $secrets | trim | nindent 12 }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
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
