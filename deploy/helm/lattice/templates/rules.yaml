{{- if .Values.prometheus.rules -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson .Values.prometheus.labels }}
spec:
  {{- .Files.Get "prometheus-alerts.yml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
