{{- if (.Values.networkPolicy).enabled }}
{{- /* An empty `from` would admit everybody. */}}
{{- $namespace := list (dict "podSelector" dict) -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "drumlin.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "drumlin.labels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 9000
      from:
        {{- .Values.networkPolicy.s3From | default $namespace | toYaml | nindent 8 }}
    - ports:
        - port: 9001
      from:
        {{- .Values.networkPolicy.apiFrom | default $namespace | toYaml | nindent 8 }}
    - ports:
        - port: 9002
      from:
        - podSelector:
            matchLabels:
              {{- include "drumlin.labels" . | nindent 14 }}
{{- end }}
