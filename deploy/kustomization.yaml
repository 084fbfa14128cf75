# Deploys kubernetes.yaml as a new cluster with TLS. The pods share one certificate, which must list every name
# that clients use for the service. Run these commands in this directory:
#   raftkv tls init --dir tls
#   raftkv tls cert --dir tls node=raftkv-clients,raftkv-clients.default.svc,raftkv-0.raftkv-nodes,raftkv-1.raftkv-nodes,raftkv-2.raftkv-nodes
#   kubectl apply -k .
# The probes need no change, because /healthz and /readyz also accept plain HTTP.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [kubernetes.yaml]
# The generated name ends in a hash of the files, so new certificates trigger a rolling restart.
secretGenerator:
  - name: raftkv-tls
    files: [tls/ca.pem, tls/node.pem, tls/node-key.pem]
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata:
        name: raftkv
      spec:
        template:
          spec:
            containers:
              - name: raftkvd
                env:
                  - {name: RAFTKV_TLS_CA, value: /etc/raftkv/tls/ca.pem}
                  - {name: RAFTKV_TLS_CERT, value: /etc/raftkv/tls/node.pem}
                  - {name: RAFTKV_TLS_KEY, value: /etc/raftkv/tls/node-key.pem}
                  - {name: RAFTKV_CLIENT_TLS, value: require}
                  - {name: RAFTKV_PEER_TLS, value: require}
                  # Used by the raftkv CLI under kubectl exec.
                  - {name: RAFTKV_ADDR, value: "https://127.0.0.1:8500"}
                  - {name: RAFTKV_CA, value: /etc/raftkv/tls/ca.pem}
                volumeMounts:
                  - {name: tls, mountPath: /etc/raftkv/tls, readOnly: true}
            volumes:
              - name: tls
                secret: {secretName: raftkv-tls, defaultMode: 0440}
