# Nodes with a volume each. Make the secret first: secret.yaml.example says how.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: drumlin
  labels:
    app.kubernetes.io/name: drumlin
spec:
  # Raise it to add nodes. Before you lower it, drain the last pods' nodes: see docs/KUBERNETES.md.
  replicas: 3
  serviceName: drumlin-nodes
  # All at once: at the first start no node is ready before the others are there. An update still goes one by one, and
  # waits for each new pod (startupProbe). It does not wait for an old pod that is down, but preStop does.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/name: drumlin
  template:
    metadata:
      labels:
        app.kubernetes.io/name: drumlin
    spec:
      # Otherwise variables about services, as DRUMLIN_PORT, look like settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      # The longest that preStop can keep a pod that the cluster needs.
      terminationGracePeriodSeconds: 1800
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: drumlin
      containers:
        - name: drumlin
          image: drumlin:0.2.0
          args: [server, --config, /etc/drumlin/drumlin.toml]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # A pod keeps its name, but not its IP address.
            - name: DRUMLIN_NODE_ADVERTISE
              value: $(POD_NAME).drumlin-nodes
          envFrom:
            - secretRef:
                name: drumlin-keys
          ports:
            - name: s3
              containerPort: 9000
            - name: api
              containerPort: 9001
            - name: peer
              containerPort: 9002
          lifecycle:
            preStop:
              exec:
                # Not --config: during an update that file is already the new one, which this release may refuse.
                command: [drumlin, admin, can-stop, --wait, --delay, "5", --data, /data]
          # A new pod counts as ready only after it has got what it missed, which may take hours. Updates and evictions
          # wait for that. With [tls], all three probes need `scheme: HTTPS`.
          startupProbe:
            httpGet:
              path: /health/caught-up
              port: api
              scheme: HTTP
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 17280
          livenessProbe:
            httpGet:
              path: /health/live
              port: api
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 30
          readinessProbe:
            httpGet:
              path: /health/ready
              port: api
              scheme: HTTP
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests:
              cpu: 500m
              memory: 1Gi  # config.yaml has the settings that fit it
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: config
              mountPath: /etc/drumlin
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: drumlin
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 100Gi
