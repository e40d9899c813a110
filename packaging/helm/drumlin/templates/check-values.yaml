{{- /* Refuses values that contradict each other, which the schema could not explain. Renders nothing. */ -}}

{{- if not (regexMatch "^[a-z][-a-z0-9]{0,51}$" .Release.Name) }}
{{- fail (printf "the release's name %s cannot name services and pods: begin with a letter, and use at most 52 letters, digits and hyphens" .Release.Name) }}
{{- end }}

{{- if and .Release.IsInstall (lt (int .Values.replicas) (int .Values.founders)) }}
{{- fail (printf "replicas (%d) is below founders (%d), and the first start needs all founders: raise replicas, or set founders=1 for a single node" (int .Values.replicas) (int .Values.founders)) }}
{{- end }}

{{- $mounted := include "drumlin.mountSettings" . | fromJson }}
{{- range $name, $value := .Values.settings }}
{{- if kindIs "invalid" $value }}
{{- else if not (regexMatch `^[a-z0-9_]+(\.([-\w]+|"[^"\\\n]+"))+$` $name) }}
{{- fail (printf "settings: %q is not the full name of a setting, such as cluster.dead_after_ms: see docs/SETTINGS.md" $name) }}
{{- else if regexMatch `^(node\.(data|listen|id|advertise)|cluster\.(join|nodes)|ports\..*)$` $name }}
{{- fail (printf "settings: the chart sets %s itself: remove it" $name) }}
{{- else if hasPrefix "tls." $name }}
{{- fail (printf "settings: with %s the probes would fail: set tls.secretName instead" $name) }}
{{- else if has $name (list "auth.access_key" "auth.secret_key" "cluster.secret") }}
{{- fail (printf "settings: %s comes from a secret: remove it, and set existingSecret to use your own" $name) }}
{{- else if hasKey $mounted $name }}
{{- fail (printf "settings: %s is already set by the value drives, keyFiles or setup: remove one of them" $name) }}
{{- else if eq $name "node.host" }}
{{- fail "settings: node.host would be the same for all pods: set hosts=true instead" }}
{{- else if and (eq $name "node.zone") $.Values.zones }}
{{- fail "settings: node.zone is already set by zones=true: remove one of them" }}
{{- else if and (eq $name "auth.metrics_token") ($.Values.serviceMonitor).enabled }}
{{- fail "settings: remove auth.metrics_token: with serviceMonitor it comes from DRUMLIN_AUTH_METRICS_TOKEN in the secret" }}
{{- end }}
{{- end }}

{{- with .Values.drives }}
{{- if and .count (not .size) }}
{{- fail "drives.size is empty: set the size of each drive, such as 4Ti" }}
{{- else if and (not .count) (or .size .className) }}
{{- fail "drives.count is 0, so drives.size and drives.className would have no effect: set the number of drives for each pod" }}
{{- end }}
{{- end }}

{{- with .Values.setup }}
{{- if and (not .toml) (or .files .secretName) }}
{{- fail "setup.toml is empty, so nothing would read setup.files and setup.secretName: give it with --set-file setup.toml=FILE" }}
{{- else if hasKey (.files | default dict) "setup.toml" }}
{{- fail "setup.files: the name setup.toml is that of the set-up itself: choose another" }}
{{- end }}
{{- end }}

{{- $volumes := list }}
{{- $mounts := list }}
{{- range .Values.extraVolumeMounts }}
{{- $mounts = append $mounts .name }}
{{- if regexMatch `^/(data|drives|etc/drumlin|secrets|setup)(/|$)` (clean .mountPath) }}
{{- fail (printf "extraVolumeMounts: the chart uses %s itself: choose another path, such as one below /mnt" .mountPath) }}
{{- end }}
{{- end }}
{{- range .Values.extraVolumes }}
{{- $volumes = append $volumes .name }}
{{- if regexMatch `^(config|data|drive-\d+|keys|setup|tls)$` .name }}
{{- fail (printf "extraVolumes: the chart uses the name %s itself: choose another" .name) }}
{{- else if not (has .name $mounts) }}
{{- fail (printf "extraVolumes: %s is not mounted: add it to extraVolumeMounts" .name) }}
{{- end }}
{{- end }}
{{- range $mounts }}
{{- if not (has . $volumes) }}
{{- fail (printf "extraVolumeMounts: there is no volume %s: add it to extraVolumes" .) }}
{{- end }}
{{- end }}

{{- if and (.Values.serviceAccount).annotations (not .Values.serviceAccount.create) }}
{{- fail "serviceAccount.annotations are only for an account of the chart: set serviceAccount.create=true, or annotate your own" }}
{{- end }}

{{- with .Values.ingress }}
{{- if and .enabled (not (or .hosts .apiHost)) }}
{{- fail "the ingress has no host name: set ingress.hosts for S3, or ingress.apiHost for the console" }}
{{- else if has .apiHost (.hosts | default list) }}
{{- fail (printf "ingress.apiHost %s is also in ingress.hosts: S3 and the API need different names" .apiHost) }}
{{- end }}
{{- end }}

{{- if and (.Values.serviceMonitor).tlsConfig (not (.Values.tls).secretName) }}
{{- fail "serviceMonitor.tlsConfig is set, but the nodes have no TLS: set tls.secretName, or remove it" }}
{{- end }}
