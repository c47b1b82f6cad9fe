{{/* The port of each open listener, as a JSON object. */}}
{{- define "stratalog.listeners" -}}
{{- $ports := dict "client" 9095 "peer" 9093 "http" 9644 -}}
{{- if .Values.kafka.enabled }}{{ $_ := set $ports "kafka" 9092 }}{{ end -}}
{{- if .Values.external.enabled -}}
  {{- $_ := set $ports "external" 9096 -}}
  {{- if .Values.kafka.enabled }}{{ $_ := set $ports "kafka.external" 9094 }}{{ end -}}
{{- end -}}
{{- toJson $ports -}}
{{- end }}

{{/* The listeners for clients outside, each with the base of its node ports, as a JSON object. */}}
{{- define "stratalog.outside" -}}
{{- $bases := dict -}}
{{- with .Values.external -}}
{{- if .enabled -}}
  {{- if and (eq .type "LoadBalancer") (not (contains "{id}" .host)) -}}
    {{- fail "with LoadBalancer each broker has a host of its own: set external.host to a name with {id} in it" -}}
  {{- end -}}
  {{- $_ := set $bases "external" .basePort -}}
  {{- if $.Values.kafka.enabled -}}
    {{- $_ := set $bases "kafka.external" .kafkaBasePort -}}
    {{- $distance := sub (max .basePort .kafkaBasePort) (min .basePort .kafkaBasePort) -}}
    {{- if and (eq .type "NodePort") (lt $distance (int64 $.Values.replicas)) -}}
      {{- fail "external.basePort and external.kafkaBasePort must differ by at least replicas" -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $bases -}}
{{- end }}

{{/* The values of the Service in front of all brokers and the listener behind it, as a JSON object. Empty if it is off. */}}
{{- define "stratalog.sharedService" -}}
{{- $service := dict -}}
{{- if (.Values.sharedService | default dict).enabled -}}
  {{- /* With --reuse-values, a release of an earlier chart has none of the defaults in values.yaml. */ -}}
  {{- $service = merge (deepCopy .Values.sharedService) (dict "type" "LoadBalancer" "port" 9095 "annotations" dict) -}}
  {{- if and $service.sourceRanges (ne $service.type "LoadBalancer") -}}
    {{- fail "sharedService.sourceRanges needs sharedService.type: LoadBalancer" -}}
  {{- end -}}
  {{- /* The external listener advertises each broker's own Service, so that clients can connect directly. */ -}}
  {{- $_ := set $service "listener" (ternary "external" "client" .Values.external.enabled) -}}
{{- end -}}
{{- toJson $service -}}
{{- end }}

{{/* The values of the HTTP gateway, with the name of its objects, as a JSON object. Empty if it is off. */}}
{{- define "stratalog.http" -}}
{{- $http := dict -}}
{{- if (.Values.http | default dict).enabled -}}
  {{- $name := print (include "stratalog.name" .) "-http" -}}
  {{- if and .Values.http.tlsSecretName (not .Values.tls.enabled) -}}
    {{- fail "http.tlsSecretName needs tls.enabled" -}}
  {{- end -}}
  {{- /* With --reuse-values, a release of an earlier chart has none of the defaults in values.yaml. */ -}}
  {{- $defaults := dict "name" $name "replicas" 2 "memoryMiB" 256 "tlsSecretName" (print $name "-tls") "allowHosts" list "annotations" dict -}}
  {{- $http = merge (deepCopy .Values.http) $defaults -}}
{{- end -}}
{{- toJson $http -}}
{{- end }}

{{/* The settings that follow from the values. Those that differ between pods are variables of the StatefulSet. */}}
{{- define "stratalog.ownSettings" -}}
{{- $host := include "stratalog.host" . -}}
{{- $outside := include "stratalog.outside" . | fromJson -}}
data.dir: /var/lib/stratalog
seeds: {{ include "stratalog.firstBrokers" (dict "root" . "pattern" (printf "{id}@%s:9093" $host)) | quote }}
insecure: {{ not (and .Values.tls.enabled .Values.admin.enabled) }}
{{- range $name, $port := include "stratalog.listeners" . | fromJson }}
listeners.{{ $name }}.host: 0.0.0.0
listeners.{{ $name }}.port: {{ $port }}
{{- if hasKey $outside $name }}
{{- with $.Values.external.host }}
listeners.{{ $name }}.advertised.host: {{ quote . }}
{{- end }}
{{- if eq $.Values.external.type "NodePort" }}
listeners.{{ $name }}.advertised.base.port: {{ get $outside $name }}
{{- end }}
{{- else if ne $name "http" }}
listeners.{{ $name }}.advertised.host: {{ quote $host }}
{{- end }}
{{- if $.Values.tls.enabled }}
listeners.{{ $name }}.tls.cert.file: /etc/stratalog/tls/tls.crt
listeners.{{ $name }}.tls.key.file: /etc/stratalog/tls/tls.key
{{- if eq $name "peer" }}
listeners.peer.tls.ca.file: /etc/stratalog/tls/ca.crt
{{- /* The CA may sign for the whole Kubernetes cluster, so only this name identifies a broker. */}}
listeners.peer.tls.broker.names: "*.{{ include "stratalog.domain" $ }}"
{{- else if ne $.Values.tls.clientAuth "none" }}
listeners.{{ $name }}.tls.ca.file: /etc/stratalog/tls/ca.crt
{{- /* The kubelet's probes present no certificate. */}}
listeners.{{ $name }}.tls.client.auth: {{ ternary "optional" $.Values.tls.clientAuth (eq $name "http") }}
{{- end }}
{{- end }}
{{- end }}
{{- with include "stratalog.sharedService" . | fromJson }}
{{- /* A cluster that is older than relaying has it off by default. */}}
listeners.{{ .listener }}.relay: true
{{- end }}
{{- if .Values.admin.enabled }}
access.admin.name: {{ quote .Values.admin.name }}
access.admin.password.file: /etc/stratalog/admin/password
{{- end }}
{{- with .Values.archive }}
{{- if .url }}
remote.storage.url: {{ quote .url }}
{{- if kindIs "bool" .default }}
{{- if not (or .default .defaultsVersion) }}
{{- /* --reuse-values merges the earlier chart's defaults into the operator's values, and leaves out this chart's. */}}
{{- fail "archive.default is false, which --reuse-values may have taken from a chart before 0.11.0, and which leaves topics without a backup. To back up every topic, add --set archive.default=true. To keep false, replace --reuse-values with --reset-then-reuse-values --set archive.default=false" }}
{{- end }}
remote.storage.default: {{ .default }}
{{- end }}
{{- with .endpoint }}
remote.storage.endpoint: {{ quote . }}
{{- end }}
{{- with .encryption }}
remote.storage.encryption: {{ quote . }}
{{- end }}
{{- if and .kmsKeyId (not (hasPrefix "aws:kms" (.encryption | default ""))) }}
{{- fail "archive.kmsKeyId needs archive.encryption: aws:kms" }}
{{- end }}
{{- with .kmsKeyId }}
remote.storage.kms.key.id: {{ quote . }}
{{- end }}
{{- with .region }}
remote.storage.region: {{ quote . }}
{{- end }}
{{- if .secretName }}
remote.storage.keys.file: /etc/stratalog/archive/keys
{{- end }}
{{- if .caSecretName }}
remote.storage.ca.file: /etc/stratalog/archive-ca/ca.crt
{{- end }}
{{- else if or .default .endpoint .region .encryption .kmsKeyId .secretName .caSecretName }}
{{- fail "the values of archive need archive.url" }}
{{- end }}
{{- end }}
{{- end }}

{{/* broker.yaml */}}
{{- define "stratalog.settings" -}}
{{- $own := include "stratalog.ownSettings" . | fromYaml -}}
{{- with $own.Error }}{{ fail . }}{{ end -}}
{{- /* Users may override the hosts, so that "::" can be bound where pods have IPv6. */ -}}
{{- range $key, $_ := .Values.config -}}
  {{- $isOwn := or (hasKey $own $key) (has $key (list "node.id" "machine" "rack" "rejoin.key")) -}}
  {{- if and $isOwn (ne (toString (get $own $key)) "0.0.0.0") -}}
    {{- fail (printf "config cannot have %s: the chart sets it" $key) -}}
  {{- end -}}
{{- end -}}
{{- mergeOverwrite $own .Values.config | toYaml -}}
{{- end }}
