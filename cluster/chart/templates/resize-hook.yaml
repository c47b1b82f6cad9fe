{{- if .Values.resizeHook.enabled }}
{{- $name := include "stratalog.name" . }}
{{- $secrets := include "stratalog.secrets" . | fromJson }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- /*
An upgrade that keeps the size must work without a running cluster, because it may be the fix for a broken one.
`helm template` sees no StatefulSet, and a rollback uses the hooks of an earlier revision, so both always include the hook.
*/}}
{{- $mayShrink := or (not $live) (gt (dig "spec" "replicas" 0 $live | int) (int .Values.replicas)) }}
{{- /* A leftover Job means that Helm gave up on a shrink, which the cluster continues until it is cancelled. */}}
{{- $isDue := or $mayShrink (not (empty (lookup "batch/v1" "Job" .Release.Namespace (print $name "-resize")))) }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-resize
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "stratalog.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ ternary "pre-upgrade,pre-rollback" "pre-rollback" $isDue }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 1
  template:
    metadata:
      {{- $labels := set (include "stratalog.instance" . | fromYaml) "app.kubernetes.io/component" "resize" }}
      labels: {{- merge $labels .Values.podLabels | toYaml | nindent 8 }}
    spec:
      {{- include "stratalog.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: resize
          {{- include "stratalog.container" . | nindent 10 }}
          args: [cluster, resize, {{ .Values.replicas | quote }}]
          env: {{- include "stratalog.commandLine" . | nindent 12 }}
          resources:
            requests: { cpu: 50m, memory: 128Mi }
            limits: { memory: 512Mi }
          {{- with $secrets }}
          volumeMounts: {{- include "stratalog.secretMounts" . | trim | nindent 12 }}
      volumes: {{- include "stratalog.secretVolumes" . | trim | nindent 8 }}
          {{- end }}
{{- end }}
