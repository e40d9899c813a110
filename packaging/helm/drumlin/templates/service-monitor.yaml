{{- if (.Values.serviceMonitor).enabled }}
{{- $monitor := .Values.serviceMonitor -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- merge (dict) ($monitor.labels | default dict) (include "drumlin.labels" . | fromYaml) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "drumlin.labels" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: api
      path: /metrics
      {{- with $monitor.interval }}
      interval: {{ quote . }}
      {{- end }}
      authorization:
        credentials:
          name: {{ include "drumlin.secret" . | quote }}
          key: DRUMLIN_AUTH_METRICS_TOKEN
      {{- with (.Values.tls).secretName }}
      scheme: https
      tlsConfig:
        {{- if $monitor.tlsConfig }}
        {{- toYaml $monitor.tlsConfig | nindent 8 }}
        {{- else }}
        serverName: {{ $.Release.Name }}.{{ $.Release.Namespace }}.svc
        ca:
          secret:
            name: {{ quote . }}
            key: ca.crt
        {{- end }}
      {{- end }}
      relabelings:
        # The alert rules need a job for each cluster, whose name begins with drumlin.
        - action: replace
          targetLabel: job
          replacement: drumlin/{{ .Release.Namespace }}/{{ .Release.Name }}
        # A pod keeps its name, but not its IP address.
        - action: replace
          sourceLabels: [__meta_kubernetes_pod_name]
          targetLabel: instance
{{- end }}
