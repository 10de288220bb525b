{{/* `helm upgrade --reuse-values` omits values that the earlier chart lacked, so the templates have their defaults. */}}

{{- define "grapevine.name" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{/* Selects the peers of this release. */}}
{{- define "grapevine.selector" -}}
app.kubernetes.io/name: grapevine
app.kubernetes.io/instance: {{ include "grapevine.name" . }}
{{- end }}

{{- define "grapevine.labels" -}}
{{ merge (include "grapevine.selector" . | fromYaml) (.Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{/* Takes a list of two maps, and gives the first with the keys of the second. Unlike in `merge`, false and 0 count. */}}
{{- define "grapevine.override" -}}
{{- $result := first . }}
{{- range $key, $value := last . }}{{ $_ := set $result $key $value }}{{ end }}
{{- toJson $result }}
{{- end }}

{{/* Takes the root and the user's keys, and gives a pod's security context for Pod Security "restricted". */}}
{{- define "grapevine.podSecurity" -}}
{{- $context := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if not (first .).Values.assignedUser }}
  {{- $context = merge $context (dict "runAsUser" 705 "runAsGroup" 705 "fsGroup" 705) }}
{{- end }}
{{- include "grapevine.override" (list $context (last .)) }}
{{- end }}

{{- define "grapevine.image" -}}
{{ .Values.image.repository | default .Chart.Annotations.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{- define "grapevine.path" -}}
{{ if not (isAbs .) }}/etc/grapevine/files/{{ end }}{{ . }}
{{- end }}

{{/* Gives the keys grapevine.channels and grapevine.chaincodes. */}}
{{- define "grapevine.declarations" -}}
channels:
{{- $used := dict }}
{{- range .Values.channels }}
  {{- if hasKey $used .name }}{{ fail (printf "channels: two have the name '%s'" .name) }}{{ end }}
  {{- $_ := set $used .name true }}
  - name: {{ quote .name }}
    {{- range $key, $path := pick . "block" "snapshot" }}
    {{ $key }}: {{ include "grapevine.path" $path | quote }}
    {{- else }}
    {{- $orderers := .orderers | default ($.Values.orderers).addresses }}
    {{- if not $orderers }}{{ fail (printf "channels: '%s' needs a block, a snapshot or orderers.addresses" .name) }}{{ end }}
    orderers: {{ toJson $orderers }}
    caCertsFile: {{ if ($.Values.orderers).ca }}orderer-ca.pem{{ end }}
    {{- end }}
{{- end }}
chaincodes:
{{- range .Values.chaincodes }}
  {{- if .package }}
  - package: {{ include "grapevine.path" .package | quote }}
  {{- else if not .packageId }}
  - {label: {{ quote .name }}, address: "{{ include "grapevine.name" $ }}-{{ .name }}:{{ .port | default 9999 }}"}
  {{- end }}
{{- end }}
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

{{/*
Gives the chart's value of blockGossipEnabled (docs/operate/beside-fabric.md#gossip-settings), which is true only with
elections. It gives nothing if `config` has the key, because that may be in another letter case.
*/}}
{{- define "grapevine.pushes" -}}
{{- $config := toJson .Values.config | lower }}
{{- $elects := regexMatch `useleaderelection":"?[t1]` $config }}
{{- range .Values.env }}
  {{- if eq .name "CORE_PEER_GOSSIP_USELEADERELECTION" }}{{ $elects = hasKey . "valueFrom" | or .value | default $elects }}{{ end }}
{{- end }}
{{- if not (contains "blockgossipenabled" $config) }}
  {{- has (toString $elects | trim | lower) (list "true" "t" "1") }}
{{- end }}
{{- end }}

{{/* The data of the ConfigMap: the MSP's config.yaml, and a core.yaml for each pod. */}}
{{- define "grapevine.files" -}}
{{- $name := include "grapevine.name" . }}
{{- $pushes := include "grapevine.pushes" . }}
{{- $addresses := list }}
{{- $used := dict }}
{{- range $index, $peer := .Values.peers }}
  {{- $address := $peer.address | default (printf "%s-%d:7051" $name $index) }}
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
{{- with (.Values.orderers).ca }}
orderer-ca.pem: {{ toJson . }}
{{- end }}
{{- range $index, $peer := .Values.peers }}
{{- $pod := printf "%s-%d" $name $index }}
{{- $address := index $addresses $index }}
{{- $own := dict "Values" $.Values "Release" $.Release "pushes" $pushes "pod" $pod "peer" $peer "address" $address "others" (without $addresses $address) }}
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
  {{- with .pushes }}
  deliveryclient: {blockGossipEnabled: {{ . }}}
  {{- end }}
operations:
  listenAddress: 0.0.0.0:9443
metrics:
  provider: prometheus
grapevine:
  drain: {delay: {{ .Values.drain.delaySeconds }}s, timeout: {{ .Values.drain.timeoutSeconds }}s}
  {{- with (.Values.gateway).maxConnectionAgeSeconds }}
  maxConnectionAge: {{ int . }}s
  {{- end }}
  {{- include "grapevine.declarations" . | nindent 2 }}
{{- end }}

{{/* Kubernetes' probes and Prometheus need to know whether the operations endpoint has TLS. */}}
{{- define "grapevine.scheme" -}}
{{ if dig "operations" "tls" "enabled" false .Values.config }}HTTPS{{ else }}HTTP{{ end }}
{{- end }}

{{- define "grapevine.pullSecrets" -}}
imagePullSecrets: [{{ range .Values.image.pullSecrets }}{name: {{ quote . }}}, {{ end }}]
{{- end }}

{{/* Takes a Service's type, and `gateway` or an entry of `peers`. Gives the keys that expose the peer's port. */}}
{{- define "grapevine.exposure" -}}
{{- $type := first . | default "ClusterIP" -}}
type: {{ $type }}
{{- with (last .).loadBalancerSourceRanges }}
{{- if ne $type "LoadBalancer" }}{{ fail "loadBalancerSourceRanges needs LoadBalancer in gateway.type or peerServiceType" }}{{ end }}
loadBalancerSourceRanges: {{ toJson . }}
{{- end }}
ports:
  - name: peer
    port: 7051
    {{- with (last .).nodePort }}
    {{- if eq $type "ClusterIP" }}{{ fail "nodePort needs NodePort or LoadBalancer in gateway.type or peerServiceType" }}{{ end }}
    nodePort: {{ . }}
    {{- end }}
{{- end }}
