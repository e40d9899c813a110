{{/*
Fits a node into resources.requests.memory. A node knows only its limit: without one it sizes its cache by the whole
machine, and is among the first to be evicted. The estimate is that of src/server/config/memory_budget.cpp, and
tests/packaging/kubernetes/memory_test.py compares the two.

Returns JSON: `settings` has those that the values do not name, and `lacking` the MiB by which the request is too small.
*/}}
{{- define "drumlin.memory" -}}
{{- $chosen := dict -}}
{{- $lacking := 0 -}}
{{- with ((.Values.resources).requests).memory -}}
{{- $request := include "drumlin.bytes" . | int64 -}}
{{- $mib := 1048576 -}}
{{- $given := dict -}}
{{- range $name, $value := $.Values.settings -}}
{{- if and (kindIs "string" $value) (contains "bytes" $name) }}{{ $value = include "drumlin.size" $value | int64 }}{{ end -}}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $given $name $value }}{{ end -}}
{{- end -}}

{{- $cache := dig "storage.kv_cache_bytes" (max (div $request 16) (mul 12 $mib)) $given -}}
{{- $fixed := add (mul 96 $mib) $cache
      (dig "storage.kv_row_cache_bytes" (mul 32 $mib) $given)
      (dig "storage.kv_write_buffer_bytes" (mul 8 $mib) $given | mul 4)
      (dig "limits.wal_queue_bytes" (mul 64 $mib) $given | mul 2)
      (dig "limits.peer_queue_bytes" (mul 64 $mib) $given) -}}
{{- $shards := dig "cluster.shards" 256 $given -}}

{{- /* The two settings that can shrink get the same share of their defaults, in 1024ths. A sixteenth of the request is
left for connections. */ -}}
{{- $room := sub $request (add $fixed (div $request 16)) -}}
{{- $wanted := 0 -}}
{{- if hasKey $given "limits.body_bytes_in_flight" -}}
{{- $room = sub $room (div (mul (get $given "limits.body_bytes_in_flight") 5) 4) -}}
{{- else -}}
{{- $wanted = mul 480 $mib -}}
{{- end -}}
{{- if hasKey $given "limits.log_cache_bytes" -}}
{{- $room = sub $room (mul (get $given "limits.log_cache_bytes") $shards) -}}
{{- else -}}
{{- $wanted = add $wanted (mul $shards $mib) -}}
{{- end -}}
{{- $share := min 1024 (div (mul $room 1024) (max $wanted 1)) -}}
{{- $bodies := max (mul 384 1024 $share) (mul 16 $mib) (dig "limits.body_bytes_per_user" 0 $given) -}}
{{- $bodies = dig "limits.body_bytes_in_flight" $bodies $given -}}
{{- $log := dig "limits.log_cache_bytes" (max (mul 1024 $share) 16384) $given -}}

{{- $all := dict "storage.kv_cache_bytes" $cache "limits.body_bytes_in_flight" $bodies "limits.log_cache_bytes" $log -}}
{{- range $name, $value := $all -}}
{{- if not (hasKey $given $name) }}{{ $_ := set $chosen $name $value }}{{ end -}}
{{- end -}}
{{- $needed := add $fixed (div (mul $bodies 5) 4) (mul $log $shards) -}}
{{- $lacking = max 0 (div (add (sub $needed $request) $mib -1) $mib) -}}
{{- end -}}
{{ dict "settings" $chosen "lacking" $lacking | toJson }}
{{- end }}

{{/* The bytes of a setting such as 256MiB. Unlike in a quantity of Kubernetes, M is 2^20, and only MB is 10^6. */}}
{{- define "drumlin.size" -}}
{{- $text := . | lower | nospace | trimSuffix "/s" -}}
{{- $unit := regexFind "[a-z]+$" $text -}}
{{- $bytes := trimSuffix $unit $text | float64 -}}
{{- range until (get (dict "k" 1 "m" 2 "g" 3 "t" 4 "p" 5 "e" 6) (trunc 1 $unit) | int) -}}
{{- $bytes = mulf $bytes (ternary 1000 1024 (regexMatch "^.b$" $unit)) -}}
{{- end -}}
{{ int64 $bytes }}
{{- end }}
