{{- /* `helm upgrade --reuse-values` ignores the defaults of values that the installed chart did not have. */}}
{{- $backup := merge (dict) (.Values.backup | default dict) (dict "schedule" "17 3 * * *" "keep" 14) }}
{{- if $backup.claim }}
{{- $name := .Release.Name }}
{{- $settings := .Values.settings | default dict }}
{{- $tlsFiles := dict }}
{{- if and .Values.tlsSecret (ne (get $settings "client-tls") "off") }}
  {{- $tlsFiles = dict "RAFTKV_CA" "ca.pem" }}
  {{- if eq (get $settings "client-certs") "require" }}
    {{- $tlsFiles = merge $tlsFiles (dict "RAFTKV_CERT" "node.pem" "RAFTKV_KEY" "node-key.pem") }}
  {{- end }}
{{- end }}
{{- $tokenSecret := $backup.tokenSecret | default .Values.aclSecret }}
{{- /* Every certificate lists the names of the members, but it need not list that of the client Service. */}}
{{- $addresses := list }}
{{- $scheme := empty $tlsFiles | ternary "http" "https" }}
{{- range until (int .Values.members) }}
  {{- $addresses = append $addresses (printf "%s://%s-%d.%s-nodes:8500" $scheme $name . $name) }}
{{- end -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ trunc 45 $name }}-backup
spec:
  schedule: {{ quote $backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 5
      # A job that cannot start would otherwise block all later ones.
      activeDeadlineSeconds: 7200
      template:
        metadata:
          # With the members' label `app`, the pod would join their Services and their disruption budget.
          labels: {raftkv/backup-of: {{ quote $name }}}
        spec:
          {{- include "raftkv.jobPod" $ | nindent 10 }}
          containers:
            - name: backup
              image: {{ .Values.image }}
              imagePullPolicy: IfNotPresent
              command: [/usr/libexec/raftkv/raftkv-backup]
              env:
                - {name: BACKUP_DIR, value: /var/lib/raftkv-backups}
                - {name: BACKUP_KEEP, value: {{ int $backup.keep | quote }}}
                - {name: RAFTKV_ADDR, value: {{ join "," $addresses | quote }}}
                {{- range $variable, $file := $tlsFiles }}
                - {name: {{ $variable }}, value: /etc/raftkv/tls/{{ $file }}}
                {{- end }}
                {{- if $tokenSecret }}
                - {name: RAFTKV_TOKEN_FILE, value: /etc/raftkv/acl/admin.token}
                {{- end }}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              resources:
                {{- toYaml .Values.resources | nindent 16 }}
              volumeMounts:
                - {name: backups, mountPath: /var/lib/raftkv-backups}
                {{- if $tlsFiles }}
                - {name: tls, mountPath: /etc/raftkv/tls, readOnly: true}
                {{- end }}
                {{- if $tokenSecret }}
                - {name: acl, mountPath: /etc/raftkv/acl, readOnly: true}
                {{- end }}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: {{ quote $backup.claim }}}
            {{- if $tlsFiles }}
            - name: tls
              secret:
                secretName: {{ quote .Values.tlsSecret }}
                defaultMode: 0440
                items:
                  {{- range $tlsFiles }}
                  - {key: {{ . }}, path: {{ . }}}
                  {{- end }}
            {{- end }}
            {{- if $tokenSecret }}
            - name: acl
              secret: {secretName: {{ quote $tokenSecret }}, defaultMode: 0440}
            {{- end }}
{{- end }}
