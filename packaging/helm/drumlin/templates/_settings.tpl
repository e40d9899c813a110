{{/* The file of all nodes. It must not depend on `replicas`, or scaling would restart the pods. */}}
{{- define "drumlin.config" -}}
{{- $service := printf "%s-nodes" .Release.Name -}}
node.data = "/data"
node.listen = "{{ if .Values.ipv6 }}::{{ else }}0.0.0.0{{ end }}"
cluster.join = "{{ $service }}:9002"
cluster.nodes = [
{{- range $number := until (int .Values.founders) }}
{{- $host := printf "%s-%d.%s" $.Release.Name $number $service }}
  {id = {{ add1 $number }}, peer = "{{ $host }}:9002", s3 = "{{ $host }}:9000", api = "{{ $host }}:9001"},
{{- end }}
]
{{- range $name, $value := (include "drumlin.memory" . | fromJson).settings }}
{{ $name }} = {{ int64 $value }}
{{- end }}
{{- range $name, $value := .Values.settings }}
{{- if not (kindIs "invalid" $value) }}
{{ $name }} = {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/*
The settings that name mounts, as JSON. They are variables of the pod: during an update an old pod already sees the new
file, and could not restart its container if that named a mount which it lacks.
*/}}
{{- define "drumlin.mountSettings" -}}
{{- $settings := dict -}}
{{- if (.Values.tls).secretName -}}
{{- $_ := set $settings "tls.certificate" "/secrets/tls/tls.crt" -}}
{{- $_ := set $settings "tls.key" "/secrets/tls/tls.key" -}}
{{- end -}}
{{- range $name, $_ := .Values.keyFiles -}}
{{- $_ := set $settings $name (printf "/secrets/keys/%s" $name) -}}
{{- end -}}
{{- if (.Values.setup).toml -}}
{{- $_ := set $settings "setup.file" "/setup/setup.toml" -}}
{{- end -}}
{{- $drives := list -}}
{{- range include "drumlin.claims" . | fromJsonArray | rest -}}
{{- $drives = append $drives .path -}}
{{- end -}}
{{- if $drives -}}
{{- $_ := set $settings "storage.drives" (join "," $drives) -}}
{{- end -}}
{{ toJson $settings }}
{{- end }}
