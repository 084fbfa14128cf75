{{- /* Members that started before the restore has finished would found an empty cluster. */}}
{{- if not .Values.restore }}
{{- $name := .Release.Name -}}
{{- $secrets := dict }}
{{- range $feature := list "tls" "acl" "encryption" }}
  {{- with get $.Values (print $feature "Secret") }}{{ $_ := set $secrets $feature . }}{{ end }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote $name }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.members }}
  # Start all pods together, because the first pod cannot become ready without a quorum.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: {{ include "raftkv.app" $ }}}
  template:
    metadata:
      labels: {app: {{ include "raftkv.app" $ }}}
    spec:
      # Service link variables would start with RAFTKV_ and be mistaken for RaftKV settings.
      enableServiceLinks: false
      # Covers the preStop delay, up to 5 s for the requests in flight, and a margin.
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        {{- with include "raftkv.user" $ }}
        runAsUser: {{ . }}
        runAsGroup: {{ . }}
        fsGroup: {{ . }}
        {{- end }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- range $field, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" }}
      {{- if $value }}
      {{ $field }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: {{ include "raftkv.app" $ }}}
      {{- if ne (toString .Values.zoneSpread) "none" }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ eq (toString .Values.zoneSpread) "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector:
            matchLabels: {app: {{ include "raftkv.app" $ }}}
      {{- end }}
      containers:
        - name: raftkvd
          image: {{ .Values.image }}
          imagePullPolicy: IfNotPresent
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- if .Values.insecure }}
            - {name: RAFTKV_INSECURE, value: "yes"}
            {{- end }}
            {{- if $secrets.tls }}
            - {name: RAFTKV_TLS_CA, value: /etc/raftkv/tls/ca.pem}
            - {name: RAFTKV_TLS_CERT, value: /etc/raftkv/tls/node.pem}
            - {name: RAFTKV_TLS_KEY, value: /etc/raftkv/tls/node-key.pem}
            - {name: RAFTKV_CLIENT_TLS, value: require}
            - {name: RAFTKV_PEER_TLS, value: require}
            # Used by the raftkv CLI under kubectl exec.
            - {name: RAFTKV_ADDR, value: "https://127.0.0.1:8500"}
            - {name: RAFTKV_CA, value: /etc/raftkv/tls/ca.pem}
            {{- end }}
            {{- if $secrets.acl }}
            - {name: RAFTKV_ACL, value: "on"}
            - {name: RAFTKV_ACL_INITIAL_TOKEN_FILE, value: /etc/raftkv/acl/admin.token}
            {{- end }}
            {{- if $secrets.encryption }}
            - {name: RAFTKV_ENCRYPTION_KEY_FILE, value: /etc/raftkv/encryption/encryption.keys}
            {{- end }}
          args:
            - --node-id=$(POD_NAME)
            # Use a subdirectory of the volume, so that the node owns it and can restrict its permissions.
            - --data-dir=/var/lib/raftkv/data
            - --client-listen=0.0.0.0:8500
            - --peer-listen=0.0.0.0:8300
            - --peer-advertise=$(POD_NAME).{{ $name }}-nodes:8300
            - --client-advertise=$(POD_NAME).{{ $name }}-nodes:8500
            - --initial-cluster={{ include "raftkv.members" $ }}
            {{- range $setting, $value := .Values.settings }}
            {{- /* Helm reads numbers as floats, and would print a million as 1e+06. */}}
            - {{ printf "--%s=%v" $setting (kindIs "string" $value | ternary $value (int64 $value)) | quote }}
            {{- end }}
          ports:
            - {name: client, containerPort: 8500}
            - {name: peer, containerPort: 8300}
          # A node listens only after loading its data, which can take minutes for a large state on a slow disk.
          # The readiness and liveness probes begin when the startup probe has succeeded.
          startupProbe:
            httpGet: {path: /healthz, port: client}
            periodSeconds: 1
            timeoutSeconds: 1
            failureThreshold: 1800
          readinessProbe:
            httpGet: {path: /readyz, port: client}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          # /healthz fails when an event loop or the disk stalls for 5 s. After 30 s of failures, the pod restarts.
          livenessProbe:
            httpGet: {path: /healthz, port: client}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 6
          # The node keeps serving while Kubernetes removes the pod from the Service endpoints. It then receives
          # SIGTERM and transfers leadership.
          lifecycle:
            preStop:
              exec: {command: [sleep, "5"]}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/raftkv}
      {{- if $secrets }}
            {{- range $feature, $_ := $secrets }}
            - {name: {{ $feature }}, mountPath: /etc/raftkv/{{ $feature }}, readOnly: true}
            {{- end }}
      volumes:
        {{- range $feature, $secret := $secrets }}
        - name: {{ $feature }}
          secret: {secretName: {{ quote $secret }}, defaultMode: 0440}
        {{- end }}
      {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storageSize }}
{{- end }}
