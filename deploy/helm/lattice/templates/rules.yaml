{{- if and (include "lattice.enabled" .) .Values.prometheus.rules -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "lattice.name" . }}
  labels: {{ toJson .Values.prometheus.labels }}
spec:
  {{- .Files.Get "prometheus-alerts.yml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
