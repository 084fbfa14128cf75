{{- $name := .Release.Name -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels: {app: {{ include "raftkv.app" $ }}}
spec:
  clusterIP: None
  # A pod becomes ready only after a leader is elected, so its peers must be able to resolve it before then.
  publishNotReadyAddresses: true
  selector: {app: {{ include "raftkv.app" $ }}}
  ports:
    - {name: peer, port: 8300}
    - {name: client, port: 8500}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-clients
  labels: {app: {{ include "raftkv.app" $ }}}
spec:
  selector: {app: {{ include "raftkv.app" $ }}}
  ports:
    - {name: client, port: 8500}
