{{- if .Values.restore }}
{{- $name := .Release.Name }}
{{- $claim := dig "claim" "" (.Values.backup | default dict) | required "restore needs backup.claim, which has the file" -}}
# The StatefulSet's first pod will use this claim, because it has the name that Kubernetes would give it.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $name }}-0
  # The claim leaves the chart's output when `restore` is cleared.
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests:
      storage: {{ .Values.storageSize }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-restore
spec:
  backoffLimit: 5
  template:
    spec:
      {{- include "raftkv.jobPod" $ | nindent 6 }}
      containers:
        - name: restore
          image: {{ .Values.image }}
          imagePullPolicy: IfNotPresent
          command:
            - raftkv
            - recover
            - {{ print "--from-snapshot=/var/lib/raftkv-backups/" .Values.restore | quote }}
            - --data-dir=/var/lib/raftkv/data
            - --node={{ $name }}-0
            - --initial-cluster={{ include "raftkv.members" $ }}
            {{- if .Values.encryptionSecret }}
            - --encryption-key-file=/etc/raftkv/encryption/encryption.keys
            {{- end }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/raftkv}
            - {name: backups, mountPath: /var/lib/raftkv-backups, readOnly: true}
            {{- if .Values.encryptionSecret }}
            - {name: encryption, mountPath: /etc/raftkv/encryption, readOnly: true}
            {{- end }}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: data-{{ $name }}-0}
        - name: backups
          persistentVolumeClaim: {claimName: {{ quote $claim }}}
        {{- with .Values.encryptionSecret }}
        - name: encryption
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
{{- end }}
