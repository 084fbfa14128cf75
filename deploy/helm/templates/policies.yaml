{{- $name := .Release.Name -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ quote $name }}
spec:
  # Keeps a quorum running, except in a cluster of one member.
  maxUnavailable: 1
  selector:
    matchLabels: {app: {{ include "raftkv.app" $ }}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ quote $name }}
spec:
  podSelector:
    matchLabels: {app: {{ include "raftkv.app" $ }}}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: 8500}
    - from:
        - podSelector:
            matchLabels: {app: {{ include "raftkv.app" $ }}}
      ports:
        - {port: 8300}
