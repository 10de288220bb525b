{{- $labels := merge (include "grapevine.labels" . | fromYaml) .Values.monitoring.labels }}
{{- if .Values.monitoring.serviceMonitor }}
{{- if eq (include "grapevine.scheme" .) "HTTPS" }}
  {{- fail "monitoring.serviceMonitor: with operations.tls, /metrics needs a client certificate; write your own ServiceMonitor" }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson $labels }}
spec:
  selector:
    matchLabels: {{- include "grapevine.labels" . | nindent 6 }}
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
  name: {{ .Release.Name }}
  labels: {{ toJson $labels }}
spec: {{- .Files.Get "monitoring/alerts.yaml" | required "the chart lacks monitoring/alerts.yaml" | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-dashboard
  labels: {{ merge (dict "grafana_dashboard" "1") $labels | toJson }}
data:
  grapevine.json: |
    {{- .Files.Get "monitoring/dashboard.json" | required "the chart lacks monitoring/dashboard.json" | nindent 4 }}
{{- end }}
