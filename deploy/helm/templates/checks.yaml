{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" .Release.Name) }}
  {{- fail "the release name must begin with a letter, and have at most 52 letters, digits and hyphens" }}
{{- end }}
{{- if and .Values.aclSecret (not .Values.tlsSecret) }}
  {{- fail "aclSecret needs tlsSecret: without TLS, the peer port bypasses ACLs" }}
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
{{- end }}
