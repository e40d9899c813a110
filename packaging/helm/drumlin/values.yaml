# docs/KUBERNETES.md has examples, and the steps for scaling and updates.

# Number of pods. Raise it to add nodes. A lower number is refused until the last pods' nodes are drained.
replicas: 3

# Number of pods that form the cluster at its first start; the others join them. It can never change.
founders: 3

image:
  repository: drumlin
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of secrets for the registry.
  pullSecrets: []

# The volume for each pod's data directory. A later change needs the steps in docs/KUBERNETES.md.
storage:
  size: 100Gi
  # Empty: the default storage class.
  className: ""

# Further volumes of each pod, as data drives for large objects. They are mounted at /drives/1, /drives/2 and so on.
# A later change needs the steps in docs/KUBERNETES.md.
drives:
  count: 0
  size: ""
  className: ""

# The node's buffers and caches are sized to fit requests.memory.
resources:
  requests:
    cpu: 500m
    memory: 1Gi

# A deleted pod keeps running until the cluster can do without it, but at most this long.
terminationGracePeriodSeconds: 1800

# Name of a secret with DRUMLIN_AUTH_ACCESS_KEY, DRUMLIN_AUTH_SECRET_KEY and DRUMLIN_CLUSTER_SECRET. Empty: the chart
# generates RELEASE-keys once. Set it if you deploy the output of `helm template`, as Argo CD does: that has new keys
# each time, and nodes refuse a cluster secret that was not changed as docs/SECRETS.md says.
existingSecret: ""

# Further settings of docs/SETTINGS.md, by their full names. A change restarts the pods one by one. They are stored in a
# ConfigMap, so put secret ones into existingSecret, as environment variables.
#
#   settings:
#     cluster.dead_after_ms: 1h
#     server.domains: [s3.example.com]
settings: {}

tls:
  # Name of a secret with tls.crt and tls.key. The S3 and API ports then accept only TLS. Nodes take a renewed
  # certificate without a restart. They encrypt their own traffic with the cluster's secret, also without this.
  secretName: ""

# Files from secrets, by the setting that names them: encryption.key_file, encryption.transit_token_file,
# encryption.transit_ca_file, oidc.ca_file or notifications.ca_file.
#
#   keyFiles:
#     encryption.key_file: {secretName: drumlin-ring, key: ring}
keyFiles: {}

# Buckets, users and policies, as in docs/SETUP.md. A change of `toml` or `files` restarts the pods one by one.
setup:
  # The text of the set-up, as from `--set-file setup.toml=FILE`.
  toml: ""
  # The texts of files that it names, such as policies, by their names.
  files: {}
  # Name of a secret whose entries are such files too, as for secret_key_file.
  secretName: ""

# Further volumes of the pods, and their mounts, in Kubernetes' own form.
extraVolumes: []
extraVolumeMounts: []

serviceAccount:
  # Whether the chart creates the account. It gets no rights.
  create: false
  # Empty: the release's name if the chart creates the account, else the namespace's default account.
  name: ""
  annotations: {}
  # Whether the pods get its token. They need it only to accept other pods' tokens: see docs/SSO.md.
  mountToken: false

# Whether to spread the pods, and the replicas of each shard, over the zones of the Kubernetes cluster. A node takes its
# zone from its pod's label topology.kubernetes.io/zone, which Kubernetes sets since 1.35.
zones: false

# Whether pods on one machine count as one host, which gets no two replicas of a shard. Turn it on if there are more pods
# than machines. The machines' names must have at most 63 bytes.
hosts: false

# Fields of the pods, in Kubernetes' own form. `affinity` replaces the chart's, which prefers a machine for each pod.
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
podAnnotations: {}
# True if the cluster assigns the user and the fsGroup of pods, as OpenShift does. Otherwise both are 10001.
assignedUser: false

# Whether nodes also listen on IPv6, and services have all address families of the cluster. Required if pods have only
# IPv6 addresses.
ipv6: false

# The service for S3.
service:
  # ClusterIP, NodePort or LoadBalancer.
  type: ClusterIP
  annotations: {}

ingress:
  enabled: false
  # Empty: the default class.
  className: ""
  annotations: {}
  # Host names for S3, such as s3.example.com and "*.s3.example.com".
  hosts: []
  # Host name for the console and the API. Empty: they are not exposed.
  apiHost: ""
  # Name of a secret with a certificate for all these names. Empty: none.
  tlsSecretName: ""

# For the Prometheus Operator. It reads the metrics with DRUMLIN_AUTH_METRICS_TOKEN, which the chart adds to the keys
# that it generates. An existingSecret must have that entry.
serviceMonitor:
  enabled: false
  # Those by which your Prometheus selects monitors.
  labels: {}
  # Such as 30s. Empty: that of Prometheus.
  interval: ""
  # With tls.secretName. Empty: trust that secret's ca.crt, and expect the name RELEASE.NAMESPACE.svc.
  tlsConfig: {}

# Opens the peer port only to the release's own pods. It does not limit outgoing connections.
networkPolicy:
  enabled: false
  # Who may reach the S3 and the API port, as in `from` of a NetworkPolicy. Empty: the pods of the release's namespace.
  s3From: []
  apiFrom: []
