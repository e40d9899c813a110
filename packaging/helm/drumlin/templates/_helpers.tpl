{{/*
`helm upgrade --reuse-values` lacks the defaults of values that are newer than the installed chart. So the templates
read them as (.Values.a).b, and take a missing value for its default.
*/}}

{{/* Also the selector of the pods. So it has no version, which would change. */}}
{{- define "drumlin.labels" -}}
app.kubernetes.io/name: drumlin
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "drumlin.secret" -}}
{{ .Values.existingSecret | default (printf "%s-keys" .Release.Name) }}
{{- end }}

{{- define "drumlin.serviceAccount" -}}
{{- with .Values.serviceAccount }}{{ .name | default (ternary $.Release.Name "" (.create | default false)) }}{{ end }}
{{- end }}

{{/* The bytes of a quantity, such as 1.5Gi or 2e9. */}}
{{- define "drumlin.bytes" -}}
{{- $units := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "m" 1e-3 -}}
{{- $units = merge $units (dict "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50) -}}
{{- $unit := regexFind "[A-Za-z]+$" (toString .) -}}
{{ mulf (trimSuffix $unit (toString .)) (get $units $unit) | int64 }}
{{- end }}

{{/* The volumes that each pod claims, as JSON: a list of name, path, size and className. */}}
{{- define "drumlin.claims" -}}
{{- $claims := list (merge (dict "name" "data" "path" "/data") .Values.storage) -}}
{{- range until (int (.Values.drives).count) -}}
{{- $drive := dict "name" (printf "drive-%d" (add1 .)) "path" (printf "/drives/%d" (add1 .)) -}}
{{- $claims = append $claims (merge $drive $.Values.drives) -}}
{{- end -}}
{{ toJson $claims }}
{{- end }}

{{/* The set-up and the files that it names, as JSON. */}}
{{- define "drumlin.setupFiles" -}}
{{ merge (dict "setup.toml" .Values.setup.toml) (.Values.setup.files | default dict) | toJson }}
{{- end }}

{{/* The fields that all services have. */}}
{{- define "drumlin.serviceSpec" -}}
{{- if .Values.ipv6 -}}
ipFamilyPolicy: PreferDualStack
{{ end -}}
selector:
  {{- include "drumlin.labels" . | nindent 2 }}
{{- end }}
