{{- if (.Values.setup).toml -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-setup
  labels:
    {{- include "drumlin.labels" . | nindent 4 }}
data: {{ include "drumlin.setupFiles" . }}
{{- end }}
