{{- if and (include "lattice.enabled" .) .Values.disruptionBudget -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "lattice.name" . }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "lattice.labels" . }}
{{- end }}
