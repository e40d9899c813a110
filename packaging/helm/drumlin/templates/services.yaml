# For clients: any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "drumlin.labels" . | nindent 4 }}
  {{- with (.Values.service).annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ (.Values.service).type | default "ClusterIP" }}
  {{- include "drumlin.serviceSpec" . | nindent 2 }}
  ports:
    - name: s3
      port: 9000
      targetPort: s3
      {{- if (.Values.tls).secretName }}
      appProtocol: https
      {{- end }}
---
# For the console and the API. It is a service of its own, so that a load balancer for S3 does not expose it.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-api
  labels:
    {{- include "drumlin.labels" . | nindent 4 }}
spec:
  {{- include "drumlin.serviceSpec" . | nindent 2 }}
  ports:
    - name: api
      port: 9001
      targetPort: api
      {{- if (.Values.tls).secretName }}
      appProtocol: https
      {{- end }}
---
# Gives each pod its name, and leads a new pod to the others. Nodes become ready only after they have found each other,
# so pods that are not ready yet need names too.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels:
    {{- include "drumlin.labels" . | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  {{- include "drumlin.serviceSpec" . | nindent 2 }}
  ports:
    - name: peer
      port: 9002
      targetPort: peer
    - name: api
      port: 9001
      targetPort: api
