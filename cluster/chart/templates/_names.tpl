{{- define "stratalog.name" -}}
{{- $name := ternary .Release.Name (print .Release.Name "-stratalog") (contains "stratalog" .Release.Name) -}}
{{- /* A label has 63 characters, and that of a pod's revision adds 11 to the name. */ -}}
{{- if gt (len $name) 52 }}{{ fail (printf "the name %s has more than 52 characters" $name) }}{{ end -}}
{{- $name -}}
{{- end }}

{{/* The domain of the headless Service, under which each pod has its name. */}}
{{- define "stratalog.domain" -}}
{{ include "stratalog.name" . }}-brokers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The host of a broker, with {id} in place of its id. */}}
{{- define "stratalog.host" -}}
{{ include "stratalog.name" . }}-{id}.{{ include "stratalog.domain" . }}
{{- end }}

{{/* The first three brokers as a list of this pattern. Growth beyond three does not change it, and so restarts no pod. */}}
{{- define "stratalog.firstBrokers" -}}
{{- $brokers := list -}}
{{- range until (int (min 3 .root.Values.replicas)) -}}
{{- $brokers = append $brokers (replace "{id}" (toString (add1 .)) $.pattern) -}}
{{- end -}}
{{- join "," $brokers -}}
{{- end }}

{{- define "stratalog.tlsSecret" -}}
{{ .Values.tls.secretName | default (print (include "stratalog.name" .) "-tls") }}
{{- end }}

{{- define "stratalog.adminSecret" -}}
{{ .Values.admin.secretName | default (print (include "stratalog.name" .) "-admin") }}
{{- end }}

{{- define "stratalog.instance" -}}
app.kubernetes.io/name: stratalog
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "stratalog.brokers" -}}
{{ include "stratalog.instance" . }}
app.kubernetes.io/component: broker
{{- end }}

{{- define "stratalog.labels" -}}
{{ include "stratalog.instance" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}
