{{- $name := include "grapevine.name" . -}}
{{- include "grapevine.checkSettings" . -}}
{{- if .Release.IsUpgrade }}
  {{- include "grapevine.checkImmutable" . }}
  {{- include "grapevine.checkReadyPeers" . }}
{{- end }}
{{- if (.Values.serviceAccount).create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Values.serviceAccount.name | default $name | quote }}
  labels: {{- include "grapevine.labels" . | nindent 4 }}
  annotations: {{ .Values.serviceAccount.annotations | default dict | toJson }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "grapevine.labels" . | nindent 4 }}
data: {{- include "grapevine.files" . | nindent 2 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "grapevine.labels" . | nindent 4 }}
  {{- $restart := include "grapevine.keptRestart" . | fromJson }}
  annotations: {{ toJson $restart }}
spec:
  serviceName: {{ $name }}-peers
  replicas: {{ len .Values.peers }}
  podManagementPolicy: {{ .Values.podManagementPolicy | default "Parallel" }}
  {{- if eq (toString .Values.updateStrategy) "OnDelete" }}
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  {{- else }}
  updateStrategy: {type: RollingUpdate}
  {{- end }}
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{- include "grapevine.selector" . | nindent 6 }}
  {{- $text := include "grapevine.pod" . }}
  {{- $pod := fromYaml $text }}
  {{- $_ := merge $pod.metadata.annotations $restart (dict "checksum/pod" (sha256sum $text)) }}
  template: {{- toYaml $pod | nindent 4 }}
  {{- if not .Values.storage.existingClaim }}
  volumeClaimTemplates:
    - metadata:
        name: ledgers
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
  {{- end }}
{{- if gt (len .Values.peers) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "grapevine.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ .Values.maxUnavailable }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "grapevine.selector" . | nindent 6 }}
{{- end }}
