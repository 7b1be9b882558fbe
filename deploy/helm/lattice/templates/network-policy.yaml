{{- if and (include "lattice.enabled" .) .Values.networkPolicy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "lattice.name" . }}
spec:
  podSelector:
    matchLabels: {{ include "lattice.labels" . }}
  policyTypes: [Ingress]
  ingress:
    # Nodes.
    - from:
        - podSelector: { matchLabels: {{ include "lattice.labels" . }} }
      ports: [{ port: 5001 }, { port: 30001 }]
    {{- if (.Values.mirror).service }}
    # The mirror.
    - from:
        - podSelector: { matchLabels: { lattice-mirror: {{ include "lattice.name" . | quote }} } }
      ports: [{ port: 30001 }]
    {{- end }}
    {{- /* A rule without peers would admit all. */}}
    {{- with .Values.networkPolicy.clients }}
    # Applications.
    - from:
        {{- toYaml . | nindent 8 }}
      ports: [{ port: 30001 }{{ if $.Values.etcd.enabled }}, { port: 2379 }{{ end }}{{ if $.Values.http.enabled }}, { port: 8101 }{{ end }}]
    {{- end }}
    {{- with .Values.networkPolicy.monitoring }}
    # Prometheus.
    - from:
        {{- toYaml . | nindent 8 }}
      ports: [{ port: 9001 }]
    {{- end }}
    # The kubelet's probes.
    - ports: [{ port: 9101 }]
{{- end }}
