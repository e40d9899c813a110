apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "drumlin.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ .Release.Name }}-nodes
  # All at once: at the first start no node is ready before the others are there. An update still goes one by one, and
  # waits for each new pod (startupProbe). It does not wait for an old pod that is down, but preStop does.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      {{- include "drumlin.labels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "drumlin.labels" . | nindent 8 }}
      annotations:
        # Nodes read their configuration only at the start.
        drumlin/config-checksum: {{ include "drumlin.config" . | sha256sum | quote }}
    spec:
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      # Otherwise variables about services, as DRUMLIN_PORT, look like settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      # The longest that preStop can keep a pod that the cluster needs.
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | default 1800 | int }}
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
                    {{- include "drumlin.labels" . | nindent 20 }}
      {{- if .Values.zones }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              {{- include "drumlin.labels" . | nindent 14 }}
      {{- end }}
      containers:
        - name: drumlin
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [server, --config, /etc/drumlin/drumlin.toml]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # A pod keeps its name, but not its IP address.
            - name: DRUMLIN_NODE_ADVERTISE
              value: $(POD_NAME).{{ .Release.Name }}-nodes
            {{- if .Values.zones }}
            - name: DRUMLIN_NODE_ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
            {{- end }}
          envFrom:
            - secretRef:
                name: {{ include "drumlin.secret" . }}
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
                command: [drumlin, admin, can-stop, --wait, --delay, "5", --config, /etc/drumlin/drumlin.toml]
          # A new pod counts as ready only after it has got what it missed, which may take hours. Updates and evictions
          # wait for that.
          startupProbe:
            httpGet:
              path: /health/caught-up
              port: api
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 17280
          livenessProbe:
            httpGet:
              path: /health/live
              port: api
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 30
          readinessProbe:
            httpGet:
              path: /health/ready
              port: api
            periodSeconds: 5
            timeoutSeconds: 3
          {{- with .Values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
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
            name: {{ .Release.Name }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size | quote }}
