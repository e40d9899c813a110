# A shard needs two of its three replicas. In a cluster of any size, two pods may have replicas of the same shard.
# This limits evictions, as by `kubectl drain`, but not updates. A pod that still catches up counts as unavailable.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: drumlin
  labels:
    app.kubernetes.io/name: drumlin
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: drumlin
