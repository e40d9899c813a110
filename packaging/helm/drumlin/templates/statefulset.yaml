{{- $claims := include "drumlin.claims" . | fromJsonArray }}
{{- $tls := (.Values.tls).secretName }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty $tls) }}
{{- $annotations := dict "drumlin/config-checksum" (include "drumlin.config" . | sha256sum) }}
{{- if (.Values.setup).toml }}
{{- $_ := set $annotations "drumlin/setup-checksum" (include "drumlin.setupFiles" . | sha256sum) }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "drumlin.labels" . | nindent 4 }}
spec:
  replicas: {{ int .Values.replicas }}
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
        # The checksums restart the pods, because nodes read their configuration only at the start.
        {{- merge $annotations (.Values.podAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      # Otherwise variables about services, as DRUMLIN_PORT, look like settings.
      enableServiceLinks: false
      {{- with include "drumlin.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: {{ (.Values.serviceAccount).mountToken | default false }}
      # The longest that preStop can keep a pod that the cluster needs.
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | default 1800 | int }}
      securityContext:
        runAsNonRoot: true
        {{- if not .Values.assignedUser }}
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        {{- end }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      affinity:
        {{- with .Values.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "drumlin.labels" . | nindent 20 }}
        {{- end }}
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
          image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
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
            {{- if .Values.hosts }}
            - name: DRUMLIN_NODE_HOST
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            {{- end }}
            {{- if .Values.zones }}
            - name: DRUMLIN_NODE_ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
            {{- end }}
            {{- range $name, $value := include "drumlin.mountSettings" . | fromJson }}
            - name: DRUMLIN_{{ $name | replace "." "_" | upper }}
              value: {{ quote $value }}
            {{- end }}
            {{- if (.Values.serviceMonitor).enabled }}
            # envFrom has it too, but would neither restart the pods for it nor notice that it is missing.
            - name: DRUMLIN_AUTH_METRICS_TOKEN
              valueFrom:
                secretKeyRef:
                  name: {{ include "drumlin.secret" . | quote }}
                  key: DRUMLIN_AUTH_METRICS_TOKEN
            {{- end }}
          envFrom:
            - secretRef:
                name: {{ include "drumlin.secret" . | quote }}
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
          # wait for that.
          startupProbe:
            httpGet:
              path: /health/caught-up
              port: api
              scheme: {{ $scheme }}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 17280
          livenessProbe:
            httpGet:
              path: /health/live
              port: api
              scheme: {{ $scheme }}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 30
          readinessProbe:
            httpGet:
              path: /health/ready
              port: api
              scheme: {{ $scheme }}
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
            {{- range $claims }}
            - name: {{ .name }}
              mountPath: {{ .path }}
            {{- end }}
            - name: config
              mountPath: /etc/drumlin
              readOnly: true
            {{- if $tls }}
            - name: tls
              mountPath: /secrets/tls
              readOnly: true
            {{- end }}
            {{- if .Values.keyFiles }}
            - name: keys
              mountPath: /secrets/keys
              readOnly: true
            {{- end }}
            {{- if (.Values.setup).toml }}
            - name: setup
              mountPath: /setup
              readOnly: true
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ .Release.Name }}
        {{- with $tls }}
        - name: tls
          secret:
            secretName: {{ quote . }}
            defaultMode: 288  # 0440: the node reads it through fsGroup
        {{- end }}
        {{- with .Values.keyFiles }}
        - name: keys
          projected:
            defaultMode: 288
            sources:
              {{- range $setting, $file := . }}
              - secret:
                  name: {{ quote $file.secretName }}
                  items:
                    - key: {{ quote $file.key }}
                      path: {{ $setting }}
              {{- end }}
        {{- end }}
        {{- if (.Values.setup).toml }}
        # One directory, because the set-up names files relative to itself.
        - name: setup
          projected:
            defaultMode: 288
            sources:
              - configMap:
                  name: {{ .Release.Name }}-setup
              {{- with .Values.setup.secretName }}
              - secret:
                  name: {{ quote . }}
              {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    {{- range $claims }}
    - metadata:
        name: {{ .name }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ quote .size }}
    {{- end }}
