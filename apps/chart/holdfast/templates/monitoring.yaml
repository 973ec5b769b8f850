{{- if .Values.podMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
{{ include "holdfast.metadata" (list . "") }}
    {{- with .Values.podMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: { app: {{ include "holdfast.name" . }} }
  podMetricsEndpoints:
    - port: http
      interval: {{ .Values.podMonitor.interval }}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "holdfast.metadata" (list . "") }}
    {{- with .Values.prometheusRule.labels }}{{ toYaml . | nindent 4 }}{{ end }}
{{- $local := "http://127.0.0.1:7700" }}
{{- $manual := .Values.prometheusRule.manualUrl | default $local | trimSuffix "/" }}
spec: {{- .Files.Get "files/alerts.yaml" | replace $local $manual | nindent 2 }}
{{- end }}
{{- if .Values.dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
{{ include "holdfast.metadata" (list . "-dashboard") }}
    {{- with .Values.dashboard.labels }}{{ toYaml . | nindent 4 }}{{ end }}
data:
  holdfast.json: {{ .Files.Get "files/dashboard.json" | toJson }}
{{- end }}
