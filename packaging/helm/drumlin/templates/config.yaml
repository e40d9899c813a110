{{- $founders := int .Values.founders }}
{{- if and .Release.IsInstall (lt (int .Values.replicas) $founders) }}
{{- fail (printf "replicas (%d) is below founders (%d), and the first start needs all founders: raise replicas, or set founders=1 for a single node" (int .Values.replicas) $founders) }}
{{- end }}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace .Release.Name | dig "metadata" "annotations" "drumlin/founders" $founders | int }}
{{- if ne $installed $founders }}
{{- fail (printf "founders can never change: set founders=%d, as at the installation. To add nodes, raise replicas" $installed) }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "drumlin.labels" . | nindent 4 }}
  annotations:
    drumlin/founders: {{ $founders | quote }}
data:
  drumlin.toml: |
    {{- include "drumlin.config" . | nindent 4 }}
