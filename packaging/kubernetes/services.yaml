# For clients: any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: drumlin
  labels:
    app.kubernetes.io/name: drumlin
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: drumlin
  ports:
    - name: s3
      port: 9000
      targetPort: s3
---
# For the console and the API. It is a service of its own, so that a load balancer for S3 does not expose it.
apiVersion: v1
kind: Service
metadata:
  name: drumlin-api
  labels:
    app.kubernetes.io/name: drumlin
spec:
  selector:
    app.kubernetes.io/name: drumlin
  ports:
    - name: api
      port: 9001
      targetPort: api
---
# Gives each pod its name, and leads a new pod to the others. Nodes become ready only after they have found each other,
# so pods that are not ready yet need names too.
apiVersion: v1
kind: Service
metadata:
  name: drumlin-nodes
  labels:
    app.kubernetes.io/name: drumlin
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: drumlin
  ports:
    - name: peer
      port: 9002
      targetPort: peer
    - name: api
      port: 9001
      targetPort: api
