# Runs a three-node cluster in Kubernetes: kubectl apply -f deploy/kubernetes.yaml
# Build the image from deploy/Dockerfile. Either push it to a registry and set `image` below, or load it
# onto every Kubernetes node.
# It sets RAFTKV_INSECURE: TLS and ACLs are off, so any pod can read and change all data. For a secured cluster,
# use the chart; kustomization.yaml adds only TLS. The NetworkPolicy restricts the peer port to the RaftKV
# pods, provided that your network plugin enforces network policies.
# Generated from the chart in deploy/helm by `make update-manifests`.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "raftkv"
spec:
  podSelector:
    matchLabels: {app: "raftkv"}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: 8500}
    - from:
        - podSelector:
            matchLabels: {app: "raftkv"}
      ports:
        - {port: 8300}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "raftkv"
spec:
  # Keeps a quorum running, except in a cluster of one member.
  maxUnavailable: 1
  selector:
    matchLabels: {app: "raftkv"}
---
apiVersion: v1
kind: Service
metadata:
  name: raftkv-nodes
  labels: {app: "raftkv"}
spec:
  clusterIP: None
  # A pod becomes ready only after a leader is elected, so its peers must be able to resolve it before then.
  publishNotReadyAddresses: true
  selector: {app: "raftkv"}
  ports:
    - {name: peer, port: 8300}
    - {name: client, port: 8500}
---
apiVersion: v1
kind: Service
metadata:
  name: raftkv-clients
  labels: {app: "raftkv"}
spec:
  selector: {app: "raftkv"}
  ports:
    - {name: client, port: 8500}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "raftkv"
spec:
  serviceName: raftkv-nodes
  replicas: 3
  # Start all pods together, because the first pod cannot become ready without a quorum.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: "raftkv"}
  template:
    metadata:
      labels: {app: "raftkv"}
    spec:
      # Service link variables would start with RAFTKV_ and be mistaken for RaftKV settings.
      enableServiceLinks: false
      # Covers the preStop delay, up to 5 s for the requests in flight, and a margin.
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 8500
        runAsGroup: 8500
        fsGroup: 8500
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: "raftkv"}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: "raftkv"}
      containers:
        - name: raftkvd
          image: raftkv:0.10.0
          imagePullPolicy: IfNotPresent
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: RAFTKV_INSECURE, value: "yes"}
          args:
            - --node-id=$(POD_NAME)
            # Use a subdirectory of the volume, so that the node owns it and can restrict its permissions.
            - --data-dir=/var/lib/raftkv/data
            - --client-listen=0.0.0.0:8500
            - --peer-listen=0.0.0.0:8300
            - --peer-advertise=$(POD_NAME).raftkv-nodes:8300
            - --client-advertise=$(POD_NAME).raftkv-nodes:8500
            - --initial-cluster=raftkv-0=raftkv-0.raftkv-nodes:8300,raftkv-1=raftkv-1.raftkv-nodes:8300,raftkv-2=raftkv-2.raftkv-nodes:8300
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
            limits:
              memory: 1Gi
            requests:
              cpu: 200m
              memory: 128Mi
          volumeMounts:
            - {name: data, mountPath: /var/lib/raftkv}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
