{{- /* The label `app` of the members. As a dependency, the chart shares its release's name with the parent, whose pods
       may have that label too. An existing StatefulSet keeps its label, because its selector cannot change. */}}
{{- define "raftkv.app" -}}
  {{- $new := ternary (printf "%s-raftkv" .Release.Name) .Release.Name (contains "/charts/" .Template.BasePath) -}}
  {{- $existing := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name -}}
  {{- .Values.appLabel | default (dig "spec" "selector" "matchLabels" "app" $new $existing) | quote -}}
{{- end }}

{{- /* The ID of the pods' user and group, or nothing if the platform assigns one. */}}
{{- define "raftkv.user" -}}
  {{- $isAssigned := .Capabilities.APIVersions.Has "security.openshift.io/v1" -}}
  {{- $user := .Values.userId | default (ternary "assigned" 8500 $isAssigned) -}}
  {{- if ne (toString $user) "assigned" }}{{ int64 $user }}{{ end -}}
{{- end }}

{{- /* The value of initial-cluster. */}}
{{- define "raftkv.members" -}}
  {{- $name := .Release.Name -}}
  {{- range until (int .Values.members) -}}
    {{- if . }},{{ end }}{{ printf "%s-%d=%s-%d.%s-nodes:8300" $name . $name . $name -}}
  {{- end -}}
{{- end }}

{{- /* The fields that the pods of the backup and restore jobs share. */}}
{{- define "raftkv.jobPod" -}}
restartPolicy: Never
enableServiceLinks: false
automountServiceAccountToken: false
securityContext:
  runAsNonRoot: true
  {{- with include "raftkv.user" . }}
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
{{- end }}
