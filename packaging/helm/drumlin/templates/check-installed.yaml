{{- /*
Refuses changes that the installed cluster would not survive, or that Kubernetes would refuse after Helm has made the
others. Renders nothing. Without access to the cluster, as in `helm template`, `lookup` finds nothing, and all passes.
*/ -}}
{{- $name := .Release.Name }}
{{- $namespace := .Release.Namespace }}
{{- $set := lookup "apps/v1" "StatefulSet" $namespace $name }}

{{- $founders := lookup "v1" "ConfigMap" $namespace $name | dig "metadata" "annotations" "drumlin/founders" .Values.founders | int }}
{{- if ne $founders (int .Values.founders) }}
{{- fail (printf "founders can never change: set founders=%d, as at the installation. To add nodes, raise replicas" $founders) }}
{{- end }}

{{- /* Pods go all at once, and could take most copies of a shard with them. replicas=0 only stops the cluster. Then,
or without a StatefulSet, the claims tell how many nodes it has. */}}
{{- $replicas := int .Values.replicas }}
{{- $running := dig "spec" "replicas" 0 $set | int }}
{{- $more := gt $replicas 0 }}
{{- range untilStep $replicas (int ($running | default 128)) 1 }}
{{- if $more }}
{{- $pod := printf "%s-%d" $name . }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s" $pod) }}
{{- $more = or $running $claim }}
{{- if not (dig "spec" "volumeName" "" $claim) }}
{{- else if lt . $founders }}
{{- fail (printf "replicas=%d leaves out %s, which is a founder: set at least %d, or 0 to stop all pods" $replicas $pod $founders) }}
{{- else if ne (dig "metadata" "annotations" "drumlin/drained" "" $claim) "true" }}
{{- fail (printf "replicas=%d leaves out %s, whose node may have data. Keep the pod, or run `drumlin admin drain` for its node. When that has ended, or if `drumlin admin cluster` lists no such node: `kubectl --namespace %s annotate persistentvolumeclaim data-%s drumlin/drained=true`. See \"Scale down\" in docs/KUBERNETES.md" $replicas $pod $namespace $pod) }}
{{- end }}
{{- end }}
{{- end }}

{{- if $set }}
{{- $installed := list }}
{{- range $set.spec.volumeClaimTemplates }}
{{- $bytes := include "drumlin.bytes" .spec.resources.requests.storage }}
{{- $installed = append $installed (list .metadata.name $bytes (.spec.storageClassName | default "")) }}
{{- end }}
{{- $wanted := list }}
{{- range include "drumlin.claims" . | fromJsonArray }}
{{- $wanted = append $wanted (list .name (include "drumlin.bytes" .size) (.className | default "")) }}
{{- end }}
{{- if ne (toJson $installed) (toJson $wanted) }}
{{- fail "storage or drives differ from the installed values, and Kubernetes cannot change the volumes of a StatefulSet: keep them, or follow \"Change the volumes\" in docs/KUBERNETES.md" }}
{{- end }}
{{- end }}

{{- /* A secret that is missing may still come, as from cert-manager. One that lacks an entry would stop a pod. */}}
{{- $entries := list }}
{{- with (.Values.tls).secretName }}
{{- $entries = concat $entries (list (list "tls.secretName" . "tls.crt") (list "tls.secretName" . "tls.key")) }}
{{- if and ($.Values.serviceMonitor).enabled (not $.Values.serviceMonitor.tlsConfig) }}
{{- $entries = append $entries (list "serviceMonitor without tlsConfig" . "ca.crt") }}
{{- end }}
{{- end }}
{{- range .Values.keyFiles }}
{{- $entries = append $entries (list "keyFiles" .secretName .key) }}
{{- end }}
{{- if and .Values.existingSecret (.Values.serviceMonitor).enabled }}
{{- $entries = append $entries (list "serviceMonitor" .Values.existingSecret "DRUMLIN_AUTH_METRICS_TOKEN") }}
{{- end }}
{{- range $entries }}
{{- $secret := lookup "v1" "Secret" $namespace (index . 1) }}
{{- if and $secret (not (hasKey ($secret.data | default dict) (last .))) }}
{{- fail (printf "%s needs the entry %s in the secret %s: add it there" (first .) (last .) (index . 1)) }}
{{- end }}
{{- end }}
