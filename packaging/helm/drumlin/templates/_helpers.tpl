{{/* Also the selector of the pods. So it has no version, which would change. */}}
{{- define "drumlin.labels" -}}
app.kubernetes.io/name: drumlin
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "drumlin.secret" -}}
{{ .Values.existingSecret | default (printf "%s-keys" .Release.Name) }}
{{- end }}

{{/* The file of all nodes. It must not depend on `replicas`, or scaling would restart the pods. */}}
{{- define "drumlin.config" -}}
{{- $service := printf "%s-nodes" .Release.Name -}}
node.data = "/data"
node.listen = "0.0.0.0"
cluster.join = "{{ $service }}:9002"
cluster.nodes = [
{{- range $number := until (int .Values.founders) }}
{{- $host := printf "%s-%d.%s" $.Release.Name $number $service }}
  {id = {{ add1 $number }}, peer = "{{ $host }}:9002", s3 = "{{ $host }}:9000", api = "{{ $host }}:9001"},
{{- end }}
]
{{- range $name, $value := .Values.settings }}
{{- if regexMatch `^(node\.(data|listen|id|advertise)|cluster\.(join|nodes)|ports\..*)$` $name }}
{{- fail (printf "settings: the chart sets %s itself" $name) }}
{{- end }}
{{ $name }} = {{ toJson $value }}
{{- end }}
{{- end }}
