{{- if .Values.admissionPolicy }}
{{- $policy := printf "raftkv.%s.%s" .Release.Namespace .Release.Name -}}
# A rolling update deletes pods instead of evicting them, so the PodDisruptionBudget does not apply to it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $policy }}
spec:
  # The validation runs once for each pod of the release, which it sees as `params`.
  paramKind: {apiVersion: v1, kind: Pod}
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods]}
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
    objectSelector:
      matchLabels: {app: {{ include "raftkv.app" $ }}}
      matchExpressions:
        - {key: raftkv/allow-deletion, operator: DoesNotExist}
  variables:
    {{- range $variable, $pod := dict "isTargetReady" "oldObject" "isOtherReady" "params" }}
    - name: {{ $variable }}
      expression: >-
        !has({{ $pod }}.metadata.deletionTimestamp) && has({{ $pod }}.status.conditions) &&
        {{ $pod }}.status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
    {{- end }}
  validations:
    - expression: "!variables.isTargetReady || variables.isOtherReady || params.metadata.name == oldObject.metadata.name"
      messageExpression: >-
        params.metadata.name + ' is not ready, so deleting ' + oldObject.metadata.name +
        ' could cost RaftKV its quorum; to delete it anyway, label it raftkv/allow-deletion=true'
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $policy }}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
  paramRef:
    namespace: {{ quote .Release.Namespace }}
    selector:
      matchLabels: {app: {{ include "raftkv.app" $ }}}
    parameterNotFoundAction: Allow
{{- end }}
