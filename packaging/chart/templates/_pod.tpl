{{/* The template of the peers' pods. */}}
{{- define "grapevine.pod" -}}
{{- $name := include "grapevine.name" . -}}
{{- $lists := include "grapevine.podLists" . | fromJson -}}
metadata:
  labels: {{ merge (include "grapevine.labels" . | fromYaml) (.Values.podLabels | default dict) | toJson }}
  annotations:
    checksum/config: {{ include "grapevine.files" . | sha256sum }}
    {{- with .Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  terminationGracePeriodSeconds: {{ add .Values.drain.delaySeconds .Values.drain.timeoutSeconds 30 }}
  automountServiceAccountToken: {{ (.Values.serviceAccount).automount | default false }}
  enableServiceLinks: false  # A Service called core-peer would become variables CORE_PEER_...
  {{ include "grapevine.pullSecrets" . }}
  nodeSelector: {{ toJson .Values.nodeSelector }}
  tolerations: {{ toJson .Values.tolerations }}
  {{- if .Values.affinity }}
  affinity: {{ toJson .Values.affinity }}
  {{- else }}
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {{- include "grapevine.selector" . | nindent 16 }}
  {{- end }}
  {{- with (.Values.serviceAccount).name | default (and (.Values.serviceAccount).create $name) }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  {{- range $key, $value := merge (pick .Values "priorityClassName" "topologySpreadConstraints") (pick $lists "hostAliases" "initContainers") }}
  {{- if $value }}
  {{ $key }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  securityContext: {{ include "grapevine.podSecurity" (list . .Values.podSecurityContext) }}
  containers:
    - name: grapevine
      image: {{ include "grapevine.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: FABRIC_CFG_PATH
          value: /etc/grapevine/peers/$(POD_NAME)
        {{- with .Values.env }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with .Values.envFrom }}
      envFrom: {{ toJson . }}
      {{- end }}
      ports:
        - {name: peer, containerPort: 7051}
        - {name: operations, containerPort: 9443}
      resources: {{ toJson .Values.resources }}
      {{- $security := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
      securityContext: {{ include "grapevine.override" (list $security .Values.securityContext) }}
      {{- $ready := dict "path" "/readyz" "port" "operations" "scheme" (include "grapevine.scheme" .) }}
      {{- $alive := merge (dict "path" "/healthz") $ready }}
      readinessProbe: {{ include "grapevine.override" (list (dict "httpGet" $ready "timeoutSeconds" 5 "periodSeconds" 2) .Values.readinessProbe) }}
      livenessProbe: {{ include "grapevine.override" (list (dict "httpGet" $alive "timeoutSeconds" 5 "failureThreshold" 6) .Values.livenessProbe) }}
      {{- with .Values.startupProbe }}
      startupProbe: {{ include "grapevine.override" (list (dict "httpGet" $alive "timeoutSeconds" 5) .) }}
      {{- end }}
      volumeMounts:
        - {name: peers, mountPath: /etc/grapevine/peers, readOnly: true}
        - {name: ledgers, mountPath: /var/lib/grapevine}
        {{- if .Values.files }}
        - {name: files, mountPath: /etc/grapevine/files, readOnly: true}
        {{- end }}
        {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
    {{- with .Values.extraContainers }}{{ toYaml . | nindent 4 }}{{ end }}
  volumes:
    {{- with .Values.storage.existingClaim }}
    {{- if gt (len $.Values.peers) 1 }}
      {{- fail (printf "storage.existingClaim is for a release with one peer; several peers take existing claims called ledgers-%s-N" $name) }}
    {{- end }}
    - {name: ledgers, persistentVolumeClaim: {claimName: {{ quote . }}}}
    {{- end }}
    {{- with $lists.extraVolumes }}{{ toYaml . | nindent 4 }}{{ end }}
    {{- with .Values.files }}
    - name: files
      projected:
        defaultMode: 0440
        sources:
          {{- range . }}
          {{- range $kind, $source := . }}
          - {{ $kind }}: {name: {{ quote $source }}, optional: true}
          {{- end }}
          {{- end }}
    {{- end }}
    # All pods of a StatefulSet have the same volumes. A subPath would hide the other peers' keys, but Kubernetes
    # does not renew the files of such a mount.
    - name: peers
      projected:
        defaultMode: 0440
        sources:
          {{- range $index, $peer := .Values.peers }}
          {{- $pod := printf "%s-%d" $name $index }}
          - configMap:
              name: {{ $name }}
              items:
                - {key: {{ $pod }}.yaml, path: {{ $pod }}/core.yaml}
                - {key: msp.yaml, path: {{ $pod }}/msp/config.yaml}
                {{- if ($.Values.orderers).ca }}
                - {key: orderer-ca.pem, path: {{ $pod }}/orderer-ca.pem}
                {{- end }}
          {{- $keys := dict "msp/signcerts/cert.pem" "cert.pem" "msp/keystore/key.pem" "key.pem" "msp/cacerts/ca.pem" "ca.pem" }}
          {{- if $.Values.intermediateCa }}
            {{- $_ := set $keys "msp/intermediatecerts/intermediate.pem" "intermediate.pem" }}
          {{- end }}
          {{- $tls := ternary "server" "tls" (empty $peer.tlsSecret) }}
          {{- $tlsKeys := dict "tls/server.crt" (print $tls ".crt") "tls/server.key" (print $tls ".key") "tls/ca.crt" "ca.crt" }}
          {{- range $path, $key := merge dict ($.Values.secretKeys | default dict) $keys $tlsKeys }}
          # It is optional, so that a missing Secret keeps only its own peer from starting.
          - secret:
              name: {{ and (hasPrefix "tls/" $path) $peer.tlsSecret | default $peer.secret | quote }}
              optional: true
              items: [{key: {{ quote $key }}, path: {{ printf "%s/%s" $pod $path | quote }}}]
          {{- end }}
          {{- end }}
{{- end }}
