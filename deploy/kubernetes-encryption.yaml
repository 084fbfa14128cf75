# A patch that enables encryption at rest for kubernetes.yaml. Keep a copy of the key file outside the cluster.
#   raftkv encryption init encryption.keys
#   kubectl create secret generic raftkv-encryption --from-file encryption.keys
#   kubectl patch statefulset raftkv --patch-file kubernetes-encryption.yaml
# With kustomization.yaml, add "- path: kubernetes-encryption.yaml" to its patches instead of the last command.
# After you rotate the key, update the Secret and run: kubectl rollout restart statefulset raftkv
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
            - {name: RAFTKV_ENCRYPTION_KEY_FILE, value: /etc/raftkv/encryption/encryption.keys}
          volumeMounts:
            - {name: encryption, mountPath: /etc/raftkv/encryption, readOnly: true}
      volumes:
        - name: encryption
          secret: {secretName: raftkv-encryption, defaultMode: 0440}
