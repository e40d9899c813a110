{{- if (.Values.ingress).enabled }}
{{- $ingress := .Values.ingress }}
{{- $hosts := append ($ingress.hosts | default list) $ingress.apiHost | compact -}}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "drumlin.labels" . | nindent 4 }}
  {{- with $ingress.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with $ingress.tlsSecretName }}
  tls:
    - secretName: {{ quote . }}
      hosts: {{ toJson $hosts }}
  {{- end }}
  rules:
    {{- range $hosts }}
    {{- $api := eq . ($ingress.apiHost | default "") }}
    - host: {{ quote . }}
      http:
        paths:
          # Signatures cover the path, so it cannot have a prefix.
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ $.Release.Name }}{{ if $api }}-api{{ end }}
                port:
                  name: {{ ternary "api" "s3" $api }}
    {{- end }}
{{- end }}
