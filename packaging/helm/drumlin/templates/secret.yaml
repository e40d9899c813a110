{{- $name := printf "%s-keys" .Release.Name }}
{{- if not .Values.existingSecret }}
{{- $kept := lookup "v1" "Secret" .Release.Namespace $name }}
{{- if and .Release.IsUpgrade (not $kept) }}
{{- fail (printf "there is no secret %s, and the nodes would refuse new keys: restore it, or set existingSecret" $name) }}
{{- end -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "drumlin.labels" . | nindent 4 }}
  annotations:
    # The volumes outlive the release, and need the same cluster secret.
    helm.sh/resource-policy: keep
type: Opaque
data:
  {{- if $kept }}
  {{- toYaml $kept.data | nindent 2 }}
  {{- else }}
  DRUMLIN_AUTH_ACCESS_KEY: {{ randAlphaNum 20 | upper | b64enc }}
  DRUMLIN_AUTH_SECRET_KEY: {{ randAlphaNum 40 | b64enc }}
  DRUMLIN_CLUSTER_SECRET: {{ randAlphaNum 64 | b64enc }}
  {{- end }}
  {{- if and (.Values.serviceMonitor).enabled (not (hasKey ($kept.data | default dict) "DRUMLIN_AUTH_METRICS_TOKEN")) }}
  DRUMLIN_AUTH_METRICS_TOKEN: {{ randAlphaNum 40 | b64enc }}
  {{- end }}
{{- end }}
