# A shard needs two of its three replicas. In a cluster of any size, two pods may have replicas of the same shard.
# This limits evictions, as by `kubectl drain`, but not updates. A pod that still catches up counts as unavailable.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "drumlin.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "drumlin.labels" . | nindent 6 }}
