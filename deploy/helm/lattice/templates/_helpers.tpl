{{/* Selects the pods. A StatefulSet cannot change it. */}}
{{- define "lattice.labels" -}}
{ app: {{ .Release.Name | quote }} }
{{- end }}

{{- define "lattice.ports" -}}
{{- $ports := dict "silo" 5001 "gateway" 30001 "metrics" 9001 }}
{{- if .Values.etcd.enabled }}{{ $ports = set $ports "etcd" 2379 }}{{ end }}
{{- toYaml $ports }}
{{- end }}

{{- define "lattice.peers" -}}
{{- range $pod := until (int .Values.nodes) }}
{{- if $pod }} {{ end }}{{ add1 $pod }}={{ $.Release.Name }}-{{ $pod }}.{{ $.Release.Name }}:5001
{{- end }}
{{- end }}

{{/* One line for each setting. JSON's texts, integers and booleans are valid in TOML. */}}
{{- define "lattice.settings" -}}
{{- if .Values.etcd.enabled }}
etcd.address = "0.0.0.0:2379"
{{- end }}
{{- if ne .Values.onDivergence "halt" }}
verification.on_divergence = {{ toJson .Values.onDivergence }}
{{- end }}
{{- if .Values.archive.target }}
archive.target = {{ toJson .Values.archive.target }}
archive.keep_days = {{ toJson .Values.archive.keepDays }}
{{- if .Values.archive.encrypted }}
archive.key_file = "/run/secrets/lattice/archive.key"
{{- end }}
{{- end }}
{{- range $table, $keys := .Values.settings }}
{{- range $key, $value := $keys }}
{{ $table }}.{{ $key }} = {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "lattice.access" -}}
{{ .Values.secrets.access | default (printf "%s-access" .Release.Name) }}
{{- end }}

{{/* What the pods of the nodes and of the job have in common. */}}
{{- define "lattice.pod" -}}
automountServiceAccountToken: false
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ quote . }}
{{- end }}
securityContext:
  runAsNonRoot: true
  runAsUser: 990
  runAsGroup: 990
  fsGroup: 990
  seccompProfile: { type: RuntimeDefault }
{{- with .Values.imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with .Values.placement.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.placement.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* Both containers need the node's configuration and volume. */}}
{{- define "lattice.container" -}}
image: {{ .Values.image | quote }}
env:
  - name: LATTICE_PEERS
    value: {{ include "lattice.peers" . | quote }}
  - name: LATTICE_ZONE
    valueFrom:
      fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
  {{- with include "lattice.settings" . | trim }}
  - name: LATTICE_SETTINGS
    value: {{ quote . }}
  {{- end }}
  {{- with .Values.env }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
resources:
  {{- toYaml .Values.resources | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
volumeMounts:
  - { name: data, mountPath: /var/lib/lattice }
  - { name: configuration, mountPath: /etc/lattice }
  - { name: temporary, mountPath: /tmp }
  - { name: access, mountPath: /run/secrets/lattice, readOnly: true }
  - { name: stopped, mountPath: /run/lattice-stopped, readOnly: true }
{{- end }}
