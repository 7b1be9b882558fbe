{{- if include "lattice.enabled" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "lattice.name" . }}
  labels: {{ include "lattice.labels" . }}
spec:
  clusterIP: None
  # Nodes find each other before they serve.
  publishNotReadyAddresses: true
  selector: {{ include "lattice.labels" . }}
  ports:
    {{- range $name, $port := include "lattice.ports" . | fromYaml }}
    - { name: {{ $name }}, port: {{ $port }} }
    {{- end }}
{{- end }}
