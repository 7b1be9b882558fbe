{{- if and (include "lattice.enabled" .) .Values.prometheus.serviceMonitor -}}
{{- if ne (dig "security" "http" "plain" .Values.settings) "plain" }}
{{- fail "prometheus.serviceMonitor reads the metrics without TLS. With settings.security.http, write a ServiceMonitor with your certificates." }}
{{- end -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "lattice.name" . }}
  labels: {{ toJson .Values.prometheus.labels }}
spec:
  selector:
    matchLabels: {{ include "lattice.labels" . }}
  endpoints:
    - port: metrics
      interval: 5s
      relabelings:
        # The alerts refer to this name.
        - { targetLabel: job, replacement: lattice }
        # A pod's address changes, and its name does not.
        - { targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- end }}
