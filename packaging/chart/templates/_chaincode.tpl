{{/* Takes the root and an entry of `chaincodes`. Gives the keys that its container has in either kind of pod. */}}
{{- define "grapevine.chaincodeContainer" -}}
{{- $root := first . }}
{{- with last . -}}
image: {{ .image | quote }}
imagePullPolicy: {{ $root.Values.image.pullPolicy }}
env:
  - {name: CHAINCODE_SERVER_ADDRESS, value: "0.0.0.0:{{ .port | default 9999 }}"}
  - {name: CHAINCODE_ID, value: {{ .packageId | default .name | quote }}}
  - {name: CORE_CHAINCODE_ID_NAME, value: {{ .packageId | default .name | quote }}}
  {{- with .env }}{{ toYaml . | nindent 2 }}{{ end }}
{{- /* A container without a request gets hardly any processor time beside a peer that catches up. */}}
resources: {{ .resources | default (ternary (dict "requests" (dict "cpu" "100m")) dict (or .inPeerPod (empty .packageId))) | toJson }}
{{- range $key, $value := pick . "command" "args" "envFrom" "volumeMounts" }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- $security := dict "allowPrivilegeEscalation" false "capabilities" (dict "drop" (list "ALL")) "seccompProfile" (dict "type" "RuntimeDefault") }}
securityContext: {{ include "grapevine.override" (list $security .securityContext) }}
{{- end }}
{{- end }}

{{/*
Gives the initContainers, hostAliases and extraVolumes of a peer's pod: the user's, and those of the chaincodes in it.
Kubernetes starts a sidecar before the peer and stops it afterwards, so the calls of a draining peer still finish.
The name of the chaincode's Service leads to the pod itself, so the package id does not depend on where the chaincode runs.
*/}}
{{- define "grapevine.podLists" -}}
{{- $containers := .Values.initContainers | default list }}
{{- $hosts := list }}
{{- $volumes := .Values.extraVolumes | default list }}
{{- $ports := list 7051 7052 9443 }}
{{- range .Values.chaincodes }}
  {{- if .inPeerPod }}
    {{- if semverCompare "<1.29.0-0" $.Capabilities.KubeVersion.Version }}
      {{- fail "chaincodes: inPeerPod needs the sidecar containers of Kubernetes 1.29" }}
    {{- end }}
    {{- $port := .port | default 9999 | int }}
    {{- if has $port $ports }}{{ fail (printf "chaincodes: '%s' needs another port; %d is taken in the peer's pod" .name $port) }}{{ end }}
    {{- $ports = append $ports $port }}
    {{- $podKeys := pick . "podSecurityContext" "podLabels" "podAnnotations" "serviceAccountName" "nodeSelector" "tolerations" "affinity" }}
    {{- if and $podKeys (not .replicas) }}
      {{- fail (printf "chaincodes: '%s' has no pod of its own; remove its %s" .name (keys $podKeys | sortAlpha | join ", ")) }}
    {{- end }}
    {{- $container := include "grapevine.chaincodeContainer" (list $ .) | fromYaml }}
    {{- $probe := dict "tcpSocket" (dict "port" $port) "periodSeconds" 1 "failureThreshold" 300 }}
    {{- $containers = append $containers (merge $container (dict "name" (print "chaincode-" .name) "restartPolicy" "Always" "startupProbe" $probe)) }}
    {{- $hosts = append $hosts (printf "%s-%s" (include "grapevine.name" $) .name) }}
    {{- $volumes = concat $volumes (.volumes | default list) | uniq }}
  {{- end }}
{{- end }}
{{- /* Kubernetes takes one entry for each address. */}}
{{- $aliases := list }}
{{- range .Values.hostAliases }}
  {{- if eq .ip "127.0.0.1" }}{{ $hosts = concat $hosts (.hostnames | default list) }}{{ else }}{{ $aliases = append $aliases . }}{{ end }}
{{- end }}
{{- with $hosts }}{{ $aliases = append $aliases (dict "ip" "127.0.0.1" "hostnames" .) }}{{ end }}
{{- toJson (dict "initContainers" $containers "hostAliases" $aliases "extraVolumes" $volumes) }}
{{- end }}
