{{- $name := include "grapevine.name" . -}}
{{- $labels := merge (include "grapevine.labels" . | fromYaml) .Values.monitoring.labels }}
{{- if .Values.monitoring.serviceMonitor }}
{{- if eq (include "grapevine.scheme" .) "HTTPS" }}
  {{- fail "monitoring.serviceMonitor: with operations.tls, /metrics needs a client certificate; write your own ServiceMonitor" }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels: {{ toJson $labels }}
spec:
  selector:
    matchLabels: {{- include "grapevine.selector" . | nindent 6 }}
  endpoints:
    - port: operations
      relabelings:
        - {targetLabel: organization, replacement: {{ .Values.mspId | quote }}}
        # A pod's address changes with each restart, and its name does not.
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
{{- end }}
{{- if .Values.monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{ toJson $labels }}
{{- $rules := .Files.Get "monitoring/alerts.yaml" | required "the chart lacks monitoring/alerts.yaml" | fromYaml }}
{{- /* The ServiceMonitor's labels are known, so the rules can cover exactly this release's peers. */}}
{{- if and .Values.monitoring.serviceMonitor (ne (toString .Values.monitoring.alertScope) "all") }}
  {{- $own := printf `namespace="%s",job="%s-peers"` .Release.Namespace $name }}
  {{- range (first $rules.groups).rules }}
    {{- if eq .alert "GrapevinePeersMissing" }}
      {{- $_ := set . "expr" (printf "(count(grapevine_ready) or vector(0)) < %d" (len $.Values.peers)) }}
      {{- $_ := merge .labels (dict "namespace" $.Release.Namespace "job" (print $name "-peers")) }}
    {{- end }}
    {{- $scoped := regexReplaceAll `\b(up|(grapevine|gossip|ledger|process|grpc|chaincode)_\w+)\b` .expr (printf "${1}{%s}" $own) }}
    {{- $_ := set . "expr" (replace "}{" "," $scoped) }}
  {{- end }}
{{- end }}
spec: {{- toYaml $rules | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  labels: {{ merge (dict "grafana_dashboard" "1") $labels | toJson }}
data:
  grapevine.json: |
    {{- .Files.Get "monitoring/dashboard.json" | required "the chart lacks monitoring/dashboard.json" | nindent 4 }}
{{- end }}
