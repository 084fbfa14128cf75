{{- /* Not empty if the release includes admission.yaml. Its objects are cluster-wide, and the owner of an existing
       release may lack the permission to create them, so an upgrade adds them only on request. */}}
{{- define "raftkv.hasAdmissionPolicy" }}
  {{- if kindIs "bool" .Values.admissionPolicy }}
    {{- ternary "true" "" .Values.admissionPolicy }}
  {{- else if .Release.IsUpgrade }}
    {{- lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name
        | dig "metadata" "annotations" "raftkv/admission-policy" "" }}
  {{- else if .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/ValidatingAdmissionPolicy" }}
    {{- "true" }}
  {{- end }}
{{- end }}
