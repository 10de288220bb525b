{{/* Selects the peers of this release. */}}
{{- define "grapevine.labels" -}}
app.kubernetes.io/name: grapevine
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* Refuses settings of the peers that would contradict the pods' probes or grace period. */}}
{{- define "grapevine.checkSettings" -}}
{{- $tls := dig "operations" "tls" dict .Values.config }}
{{- if and $tls.enabled $tls.clientAuthRequired }}
  {{- fail "config.operations.tls.clientAuthRequired would refuse Kubernetes' probes, which have no certificate" }}
{{- end }}
{{- if dig "grapevine" "drain" false .Values.config }}
  {{- fail "set drain.delaySeconds and drain.timeoutSeconds instead of config.grapevine.drain: the grace period follows them" }}
{{- end }}
{{- range .Values.env }}
  {{- if regexMatch "^CORE_(OPERATIONS_TLS_(ENABLED|CLIENTAUTHREQUIRED)$|GRAPEVINE_DRAIN_)" .name }}
    {{- fail (printf "env: the pods' probes and grace period cannot follow %s; use the values config or drain" .name) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The data of the ConfigMap: the MSP's config.yaml, and a core.yaml for each pod. */}}
{{- define "grapevine.files" -}}
{{- $addresses := list }}
{{- $used := dict }}
{{- range $index, $peer := .Values.peers }}
  {{- $address := $peer.address | default (printf "%s-%d:7051" $.Release.Name $index) }}
  {{- $addresses = append $addresses $address }}
  {{- range $key, $value := dict "secret" $peer.secret "externalEndpoint" $peer.externalEndpoint "address" $address }}
    {{- $entry := printf "%s '%v'" $key $value }}
    {{- if and $value (hasKey $used $entry) }}
      {{- fail (printf "two peers have the %s; each needs its own" $entry) }}
    {{- end }}
    {{- $_ := set $used $entry true }}
  {{- end }}
{{- end -}}
msp.yaml: |
  {{- toYaml .Values.mspConfig | nindent 2 }}
{{- range $index, $peer := .Values.peers }}
{{- $pod := printf "%s-%d" $.Release.Name $index }}
{{- $address := index $addresses $index }}
{{- $own := dict "Values" $.Values "pod" $pod "peer" $peer "address" $address "others" (without $addresses $address) }}
{{ $pod }}.yaml: |
  {{- mergeOverwrite (include "grapevine.core" $own | fromYaml) (deepCopy $.Values.config) | toYaml | nindent 2 }}
{{- end }}
{{- end }}

{{/* Every peer pulls blocks from the orderers, as with Fabric's sample file, so a restart changes no leader. */}}
{{- define "grapevine.core" -}}
peer:
  id: {{ .pod }}
  localMspId: {{ .Values.mspId | quote }}
  address: {{ .address | quote }}
  listenAddress: 0.0.0.0:7051
  mspConfigPath: msp
  fileSystemPath: /var/lib/grapevine
  tls:
    enabled: true
    cert: {file: tls/server.crt}
    key: {file: tls/server.key}
    rootcert: {file: tls/ca.crt}
  gossip:
    bootstrap: {{ concat .others .Values.bootstrap | default list | toJson }}
    externalEndpoint: {{ .peer.externalEndpoint | default "" | quote }}
    useLeaderElection: false
    orgLeader: true
    sendBuffSize: 200
    state: {enabled: true}
    pvtData: {pullRetryThreshold: 60s, pushAckTimeout: 3s, reconciliationEnabled: true}
operations:
  listenAddress: 0.0.0.0:9443
metrics:
  provider: prometheus
grapevine:
  drain: {delay: {{ .Values.drain.delaySeconds }}s, timeout: {{ .Values.drain.timeoutSeconds }}s}
{{- end }}

{{/* Kubernetes' probes and Prometheus need to know whether the operations endpoint has TLS. */}}
{{- define "grapevine.scheme" -}}
{{ if dig "operations" "tls" "enabled" false .Values.config }}HTTPS{{ else }}HTTP{{ end }}
{{- end }}

{{- define "grapevine.pullSecrets" -}}
imagePullSecrets: [{{ range .Values.image.pullSecrets }}{name: {{ quote . }}}, {{ end }}]
{{- end }}
