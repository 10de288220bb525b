{{- $used := dict }}
{{- range .Values.chaincodes }}
{{- if hasKey $used .name }}
  {{- fail (printf "chaincodes: two have the name '%s'; it need not be the chaincode's own" .name) }}
{{- end }}
{{- $_ := set $used .name true }}
{{- if has .name (list "gateway" "peers") }}
  {{- fail (printf "chaincodes: the name '%s' is that of another Service; it need not be the chaincode's own" .name) }}
{{- end }}
{{- $name := printf "%s-%s" $.Release.Name .name }}
{{- $labels := dict "app.kubernetes.io/name" "grapevine-chaincode" "app.kubernetes.io/instance" $name | toJson }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  selector: {{ $labels }}
  ports:
    - {name: chaincode, port: 9999}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  replicas: {{ .replicas | default 1 }}
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{ include "grapevine.pullSecrets" $ }}
      containers:
        - name: chaincode
          image: {{ .image | quote }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          env:
            - {name: CHAINCODE_SERVER_ADDRESS, value: "0.0.0.0:9999"}
            - {name: CHAINCODE_ID, value: {{ .packageId | quote }}}
            - {name: CORE_CHAINCODE_ID_NAME, value: {{ .packageId | quote }}}
            {{- with .env }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: chaincode, containerPort: 9999}
          resources: {{ .resources | default dict | toJson }}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          readinessProbe:
            tcpSocket: {port: chaincode}
            periodSeconds: 2
{{- if gt (int .replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{ $labels }}
{{- end }}
{{- end }}
