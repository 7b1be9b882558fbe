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
    # Applications.
    - from:
        {{- toYaml .Values.networkPolicy.clients | nindent 8 }}
      ports: [{ port: 30001 }{{ if .Values.etcd.enabled }}, { port: 2379 }{{ end }}]
    # Prometheus.
    - from:
        {{- toYaml .Values.networkPolicy.monitoring | nindent 8 }}
      ports: [{ port: 9001 }]
    # The kubelet's probes.
    - ports: [{ port: 9101 }]
{{- end }}
