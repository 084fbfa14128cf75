{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" .Release.Name) }}
  {{- fail "the release name must begin with a letter, and have at most 52 letters, digits and hyphens" }}
{{- end }}
{{- if and .Values.aclSecret (not .Values.tlsSecret) }}
  {{- fail "aclSecret needs tlsSecret: without TLS, the peer port bypasses ACLs" }}
{{- end }}
{{- /* The rule of raftkvd, which would otherwise stop a pod. `settings` become flags, and so override the Secrets' variables. */}}
{{- $implied := dict "peer-tls" (empty .Values.tlsSecret | ternary "off" "require")
                     "acl" (empty .Values.aclSecret | ternary "auto" "on") "acl-default-policy" "deny" }}
{{- $settings := merge (dict) (.Values.settings | default dict) $implied }}
{{- $hasAcls := and (eq $settings.acl "on") (eq (get $settings "acl-default-policy") "deny") }}
{{- $guardsClients := or $hasAcls (eq (get $settings "client-certs") "require") }}
{{- if not (or .Values.insecure (and $guardsClients (eq (get $settings "peer-tls") "require"))) }}
  {{- fail (print "any pod could read and change all data: set tlsSecret and aclSecret, without `settings` that weaken them, "
            "or accept the risk with insecure=true. To keep the values of an installed release, pass --reuse-values") }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
  {{- if $.Values.restore }}
    {{- fail "restore is for a new release: to replace the data of a running cluster, use `raftkv snapshot restore`" }}
  {{- end }}
  {{- /* The replica count does not show the membership, because it may have been scaled down for maintenance. */}}
  {{- range (first .spec.template.spec.containers).args }}
    {{- $count := len (splitList "," .) }}
    {{- if and (hasPrefix "--initial-cluster=" .) (ne $count (int $.Values.members)) }}
      {{- fail (printf "members must stay %d: to resize the cluster, restore a backup into a new release" $count) }}
    {{- end }}
  {{- end }}
  {{- /* Kubernetes replaces the pods from the highest down, and waits only for those that it has replaced. An upgrade
         can therefore repair the highest pods, but would stop a ready member while a lower one is down. */}}
  {{- if ne .spec.updateStrategy.type "OnDelete" }}
    {{- $down := "" }}
    {{- range until (int $.Values.members) }}
      {{- $name := printf "%s-%d" $.Release.Name . }}
      {{- $pod := lookup "v1" "Pod" $.Release.Namespace $name }}
      {{- $isReady := false }}
      {{- range dig "status" "conditions" list $pod }}
        {{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}
          {{- $isReady = true }}
        {{- end }}
      {{- end }}
      {{- if not $isReady }}
        {{- $down = $name }}
      {{- else if $down }}
        {{- fail (printf "%s is not ready, and the upgrade would also stop %s: repair %s first, or see %s" $down $name $down
                  "\"Protecting the quorum\" in docs/guides/kubernetes.md") }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- else }}
  {{- if and .Release.IsUpgrade (not .Values.restore) }}
    {{- with lookup "batch/v1" "Job" .Release.Namespace (print .Release.Name "-restore") }}
      {{- if not (dig "status" "succeeded" 0 .) }}
        {{- fail (printf "the Job %s has not succeeded, so the members would found an empty cluster: %s" .metadata.name
                  "wait for it, or read its log, uninstall the release and restore again") }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
