{{/* What the pods of the brokers and of the hook have in common. */}}
{{- define "stratalog.pod" -}}
automountServiceAccountToken: false
{{- /* A Service called stratalog would give variables such as STRATALOG_PORT, which brokers take for settings. */}}
enableServiceLinks: false
securityContext:
  {{- $fixed := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
  {{- mergeOverwrite $fixed (.Values.podSecurityContext | default dict) | toYaml | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
{{- range $key := list "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" }}
{{- with get $.Values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "stratalog.container" -}}
{{- $repository := required "set image.repository to an image built from cluster/Dockerfile; none is published" .Values.image.repository -}}
image: {{ printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* The Secrets of TLS and of the administrator, as a JSON object by the name of their volume. */}}
{{- define "stratalog.secrets" -}}
{{- $secrets := dict -}}
{{- if .Values.tls.enabled }}{{ $_ := set $secrets "tls" (include "stratalog.tlsSecret" .) }}{{ end -}}
{{- if .Values.admin.enabled }}{{ $_ := set $secrets "admin" (include "stratalog.adminSecret" .) }}{{ end -}}
{{- toJson $secrets -}}
{{- end }}

{{/* Mounts whole folders, because a file mounted with subPath is not updated when its Secret changes. */}}
{{- define "stratalog.secretMounts" -}}
{{- range $volume, $_ := . -}}
- { name: {{ $volume }}, mountPath: /etc/stratalog/{{ $volume }}, readOnly: true }
{{ end }}
{{- end }}

{{- define "stratalog.secretVolumes" -}}
{{- range $volume, $secret := . -}}
- name: {{ $volume }}
  secret: { secretName: {{ $secret | quote }}, defaultMode: 288 } # 0440
{{ end }}
{{- end }}

{{/* The variables with which `strata` reaches the cluster as its administrator. */}}
{{- define "stratalog.commandLine" -}}
{{- $pattern := print (include "stratalog.host" .) ":9095" -}}
- { name: STRATALOG_BROKERS, value: {{ include "stratalog.firstBrokers" (dict "root" . "pattern" $pattern) | quote }} }
{{- if .Values.tls.enabled }}
- { name: STRATALOG_TLS_CA, value: /etc/stratalog/tls/ca.crt }
{{- if eq .Values.tls.clientAuth "required" }}
- { name: STRATALOG_TLS_CERT, value: /etc/stratalog/tls/tls.crt }
- { name: STRATALOG_TLS_KEY, value: /etc/stratalog/tls/tls.key }
{{- end }}
{{- end }}
{{- if .Values.admin.enabled }}
- { name: STRATALOG_USER, value: {{ quote .Values.admin.name }} }
- { name: STRATALOG_PASSWORD_FILE, value: /etc/stratalog/admin/password }
{{- if not .Values.tls.enabled }}
- { name: STRATALOG_AUTH_INSECURE, value: "true" }
{{- end }}
{{- end }}
{{- end }}
