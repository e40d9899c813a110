apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "drumlin.labels" . | nindent 4 }}
  annotations:
    drumlin/founders: {{ .Values.founders | int | quote }}
data:
  drumlin.toml: |
    {{- include "drumlin.config" . | nindent 4 }}
