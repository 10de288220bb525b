{{- $name := include "grapevine.name" . -}}
# Applications reach only the peers that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-gateway
  labels: {{- include "grapevine.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.gateway.annotations }}
spec:
  {{- include "grapevine.exposure" (list .Values.gateway.type .Values.gateway) | nindent 2 }}
  selector: {{- include "grapevine.selector" . | nindent 4 }}
---
# The StatefulSet and Prometheus use this one.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-peers
  labels: {{- include "grapevine.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "grapevine.selector" . | nindent 4 }}
  ports:
    - {name: operations, port: 9443}
{{- range $index, $peer := .Values.peers }}
---
# Other peers and administrators reach this peer also while it is not ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $index }}
  labels: {{- include "grapevine.labels" $ | nindent 4 }}
  annotations: {{ $peer.annotations | default dict | toJson }}
spec:
  {{- include "grapevine.exposure" (list $.Values.peerServiceType $peer) | nindent 2 }}
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $index }}
{{- end }}
