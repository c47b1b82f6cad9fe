{{/* The Secrets of a broker's pod, as a JSON object by the name of their volume. */}}
{{- define "stratalog.brokerSecrets" -}}
{{- $secrets := include "stratalog.secrets" . | fromJson }}
{{- with .Values.archive.secretName }}{{ $_ := set $secrets "archive" . }}{{ end }}
{{- with .Values.archive.caSecretName }}{{ $_ := set $secrets "archive-ca" . }}{{ end }}
{{- toJson $secrets -}}
{{- end }}

{{/* What the containers of a broker's pod have in common. */}}
{{- define "stratalog.brokerContainer" -}}
{{- $secrets := include "stratalog.brokerSecrets" . | fromJson -}}
{{ include "stratalog.container" . }}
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
  {{- include "stratalog.commandLine" . | nindent 2 }}
  {{- with .Values.extraEnv }}{{ toYaml . | nindent 2 }}{{ end }}
resources: {{ toJson .Values.resources }}
volumeMounts:
  - { name: data, mountPath: /var/lib/stratalog }
  - { name: settings, mountPath: /etc/stratalog/settings, readOnly: true }
  {{- include "stratalog.secretMounts" $secrets | trim | nindent 2 }}
  {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}
