{{- include "grapevine.checkSettings" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "grapevine.labels" . | nindent 4 }}
data: {{- include "grapevine.files" . | nindent 2 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "grapevine.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ len .Values.peers }}
  # A new peer is not ready before it has joined a channel. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{- include "grapevine.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "grapevine.labels" . | nindent 8 }}
      annotations:
        checksum/config: {{ include "grapevine.files" . | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      terminationGracePeriodSeconds: {{ add .Values.drain.delaySeconds .Values.drain.timeoutSeconds 30 }}
      automountServiceAccountToken: false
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
                  matchLabels: {{- include "grapevine.labels" . | nindent 20 }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 705
        runAsGroup: 705
        fsGroup: 705
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: grapevine
          image: {{ printf "%s:%s" .Values.image.repository .Values.image.tag | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: FABRIC_CFG_PATH
              value: /etc/grapevine/peers/$(POD_NAME)
            {{- with .Values.env }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: peer, containerPort: 7051}
            - {name: operations, containerPort: 9443}
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          readinessProbe:
            httpGet: {path: /readyz, port: operations, scheme: {{ include "grapevine.scheme" . }}}
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /healthz, port: operations, scheme: {{ include "grapevine.scheme" . }}}
            timeoutSeconds: 5
            failureThreshold: 6
          volumeMounts:
            - {name: peers, mountPath: /etc/grapevine/peers, readOnly: true}
            - {name: ledgers, mountPath: /var/lib/grapevine}
      volumes:
        # All pods of a StatefulSet have the same volumes. A subPath would hide the other peers' keys, but Kubernetes
        # does not renew the files of such a mount.
        - name: peers
          projected:
            defaultMode: 0440
            sources:
              {{- range $index, $peer := .Values.peers }}
              {{- $pod := printf "%s-%d" $.Release.Name $index }}
              - configMap:
                  name: {{ $.Release.Name }}
                  items:
                    - {key: {{ $pod }}.yaml, path: {{ $pod }}/core.yaml}
                    - {key: msp.yaml, path: {{ $pod }}/msp/config.yaml}
              - secret:
                  name: {{ $peer.secret | quote }}
                  items:
                    - {key: cert.pem, path: {{ $pod }}/msp/signcerts/cert.pem}
                    - {key: key.pem, path: {{ $pod }}/msp/keystore/key.pem}
                    - {key: ca.pem, path: {{ $pod }}/msp/cacerts/ca.pem}
                    {{- if $.Values.intermediateCa }}
                    - {key: intermediate.pem, path: {{ $pod }}/msp/intermediatecerts/intermediate.pem}
                    {{- end }}
                    - {key: server.crt, path: {{ $pod }}/tls/server.crt}
                    - {key: server.key, path: {{ $pod }}/tls/server.key}
                    - {key: ca.crt, path: {{ $pod }}/tls/ca.crt}
              {{- end }}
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
{{- if gt (len .Values.peers) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "grapevine.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ .Values.maxUnavailable }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "grapevine.labels" . | nindent 6 }}
{{- end }}
