{{- $used := dict }}
{{- range .Values.chaincodes }}
{{- if hasKey $used .name }}
  {{- fail (printf "chaincodes: two have the name '%s'; it need not be the chaincode's own" .name) }}
{{- end }}
{{- $_ := set $used .name true }}
{{- if has .name (list "gateway" "peers") }}
  {{- fail (printf "chaincodes: the name '%s' is that of another Service; it need not be the chaincode's own" .name) }}
{{- end }}
{{- if and .image (or .replicas (not .inPeerPod)) }}
{{- $name := printf "%s-%s" (include "grapevine.name" $) .name }}
{{- $selector := dict "app.kubernetes.io/name" "grapevine-chaincode" "app.kubernetes.io/instance" $name }}
{{- $labels := merge dict $selector ($.Values.commonLabels | default dict) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{ toJson $labels }}
spec:
  selector: {{ toJson $selector }}
  ports:
    - {name: chaincode, port: {{ .port | default 9999 }}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{ toJson $labels }}
spec:
  replicas: {{ .replicas | default 1 }}
  selector:
    matchLabels: {{ toJson $selector }}
  template:
    metadata:
      labels: {{ merge dict $labels (.podLabels | default dict) | toJson }}
      {{- with .podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{ include "grapevine.pullSecrets" $ }}
      {{- /* An entry with a packageId keeps its image's user unless it says otherwise, as installed releases expect. */}}
      {{- if or .podSecurityContext (not .packageId) }}
      securityContext: {{ include "grapevine.podSecurity" (list $ .podSecurityContext) }}
      {{- end }}
      {{- range $key, $value := pick . "serviceAccountName" "nodeSelector" "tolerations" "affinity" "volumes" }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      containers:
        - name: chaincode
          {{- include "grapevine.chaincodeContainer" (list $ .) | nindent 10 }}
          ports:
            - {name: chaincode, containerPort: {{ .port | default 9999 }}}
          readinessProbe:
            tcpSocket: {port: chaincode}
            periodSeconds: 2
{{- /* A chaincode serves every client that connects to it as if that were a peer. */}}
{{- if dig "networkPolicy" true . }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{ toJson $labels }}
spec:
  podSelector:
    matchLabels: {{ toJson $selector }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{ include "grapevine.selector" $ | fromYaml | toJson }}
{{- end }}
{{- if gt (int .replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{ toJson $labels }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{ toJson $selector }}
{{- end }}
{{- end }}
{{- end }}
