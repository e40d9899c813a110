# Configuration of all nodes, whatever their number. `nodes` lists the founders, which find their ids by the names of
# their pods: never change it after the first start. Any other pod joins through `join`, and gets its id from the cluster.
apiVersion: v1
kind: ConfigMap
metadata:
  name: drumlin
  labels:
    app.kubernetes.io/name: drumlin
data:
  drumlin.toml: |
    [node]
    data = "/data"
    listen = "0.0.0.0"

    # These three fit a node into the memory request of 1Gi. For another, copy them from the output of
    # `helm template packaging/helm/drumlin --set resources.requests.memory=SIZE`.
    [limits]
    body_bytes_in_flight = 297271296
    log_cache_bytes = 774144

    [storage]
    kv_cache_bytes = 67108864

    [cluster]
    join = "drumlin-nodes:9002"
    nodes = [
      {id = 1, peer = "drumlin-0.drumlin-nodes:9002", s3 = "drumlin-0.drumlin-nodes:9000", api = "drumlin-0.drumlin-nodes:9001"},
      {id = 2, peer = "drumlin-1.drumlin-nodes:9002", s3 = "drumlin-1.drumlin-nodes:9000", api = "drumlin-1.drumlin-nodes:9001"},
      {id = 3, peer = "drumlin-2.drumlin-nodes:9002", s3 = "drumlin-2.drumlin-nodes:9000", api = "drumlin-2.drumlin-nodes:9001"},
    ]
