{{/* A release that was installed without this value may be upgraded with its former values. */}}
{{- define "lattice.enabled" -}}
{{- if ne (toString .Values.enabled) "false" }}true{{ end }}
{{- end }}

{{/* Name of all objects, and so of the pods, their volumes and their addresses. */}}
{{- define "lattice.name" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{/*
Selects the pods. A StatefulSet cannot change its selector, so an installed release keeps the one of its service.
In a subchart, 'app: RELEASE' could also be a label of the parent's pods.
*/}}
{{- define "lattice.labels" -}}
{{- $name := include "lattice.name" . }}
{{- $installed := dig "spec" "selector" dict (lookup "v1" "Service" .Release.Namespace $name) }}
{{- if .Values.selectorLabels }}{{ toJson .Values.selectorLabels }}
{{- else if $installed }}{{ toJson $installed }}
{{- else if .Chart.IsRoot }}{ app: {{ quote $name }} }
{{- else }}{ app.kubernetes.io/name: lattice, app.kubernetes.io/instance: {{ quote $name }} }
{{- end }}
{{- end }}

{{/* Stops an upgrade that the pods could not follow one by one. */}}
{{- define "lattice.checkUpgrade" -}}
{{- $name := include "lattice.name" . }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $nodes := dig "spec" "replicas" 0 $running | int }}
{{- if lt (add1 .Values.nodes) $nodes }}
{{- fail (printf "The cluster has %d nodes, and could lose its majority with nodes=%v. Remove one at a time, each after 'lattice admin remove-node'." $nodes .Values.nodes) }}
{{- end }}
{{- $mountsTls := false }}
{{- range dig "spec" "template" "spec" "volumes" list $running }}
{{- if and (eq .name "access") .projected }}{{ $mountsTls = true }}{{ end }}
{{- end }}
{{- if and $nodes (ne $mountsTls (not (empty .Values.secrets.tls))) }}
{{- $access := lookup "v1" "Secret" .Release.Namespace (include "lattice.access" .) }}
{{- if not (dig "data" "tls.crt" "" $access) }}
{{- fail (printf "Nodes with and without TLS do not connect, so all pods have to be replaced together. Run 'kubectl -n %s delete statefulset %s --cascade=foreground', which keeps the volumes, and repeat this command. The cluster is down in between." .Release.Namespace $name) }}
{{- end }}
{{- end }}
{{- end }}

{{/*
With podManagementPolicy Parallel, a rolling update goes down from the highest pod, and waits only for the pods that it has reached.
So no ready pod may be above one that is down. A missing pod counts as down, and a pod that this upgrade adds or removes does not count.
*/}}
{{- define "lattice.checkPods" -}}
{{- if ne (toString .Values.updateStrategy) "OnDelete" }}
{{- $name := include "lattice.name" . }}
{{- $nodes := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) }}
{{- $down := "" }}
{{- range until (min $nodes .Values.nodes | int) }}
{{- $pod := printf "%s-%d" $name . }}
{{- if not (include "lattice.isReady" (lookup "v1" "Pod" $.Release.Namespace $pod)) }}
{{- $down = $pod }}
{{- else if $down }}
{{- fail (printf "The pod %s is not ready. Kubernetes would replace %s without waiting for it, and the cluster could lose its majority. Repeat this command when the pod is ready. If the pod needs this change, add '--set updateStrategy=OnDelete' and then delete the pod (docs/kubernetes.md, 'Upgrade while a pod is down')." $down $pod) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* A pod that is being deleted may still have the condition. */}}
{{- define "lattice.isReady" -}}
{{- if not (dig "metadata" "deletionTimestamp" "" .) }}
{{- range dig "status" "conditions" list . }}
{{- if and (eq .type "Ready") (eq .status "True") }}true{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "lattice.ports" -}}
{{- $ports := dict "silo" 5001 "gateway" 30001 "metrics" 9001 }}
{{- if .Values.etcd.enabled }}{{ $ports = set $ports "etcd" 2379 }}{{ end }}
{{- if .Values.http.enabled }}{{ $ports = set $ports "http" 8101 }}{{ end }}
{{- toYaml $ports }}
{{- end }}

{{- define "lattice.peers" -}}
{{- range $pod := until (int .Values.nodes) }}
{{- if $pod }} {{ end }}{{ add1 $pod }}={{ include "lattice.name" $ }}-{{ $pod }}.{{ include "lattice.name" $ }}:5001
{{- end }}
{{- end }}

{{/* One line for each setting. JSON's texts, integers and booleans are valid in TOML. */}}
{{- define "lattice.settings" -}}
{{- if .Values.etcd.enabled }}
etcd.address = "0.0.0.0:2379"
{{- with .Values.etcd.keepMinutes }}
etcd.keep_minutes = {{ toJson . }}
{{- end }}
{{- end }}
{{- if .Values.http.enabled }}
http.address = "0.0.0.0:8101"
{{- end }}
{{- if ne .Values.onDivergence "halt" }}
verification.on_divergence = {{ toJson .Values.onDivergence }}
{{- end }}
{{- if .Values.archive.target }}
archive.target = {{ toJson .Values.archive.target }}
archive.keep_days = {{ toJson .Values.archive.keepDays }}
{{- if .Values.archive.encrypted }}
archive.key_file = "/run/secrets/lattice/archive.key"
{{- else }}
archive.allow_unencrypted = true
{{- end }}
{{- end }}
{{- with .Values.standby }}
{{- if .source }}
standby.source = {{ toJson .source }}
standby.delay_minutes = {{ toJson .delayMinutes }}
{{- if .encrypted }}
standby.key_file = "/run/secrets/lattice/archive.key"
{{- end }}
{{- end }}
{{- end }}
{{- range $table, $keys := .Values.settings }}
{{- range $key, $value := $keys }}
{{ $table }}.{{ $key }} = {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "lattice.access" -}}
{{ .Values.secrets.access | default (printf "%s-access" (include "lattice.name" .)) }}
{{- end }}

{{/* What the pods of the nodes and of the job have in common. */}}
{{- define "lattice.pod" -}}
automountServiceAccountToken: false
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
securityContext:
  {{- /* 'helm upgrade --reuse-values' does not see the defaults of new values. */}}
  {{- .Values.podSecurityContext | default (dict "runAsNonRoot" true "runAsUser" 990 "runAsGroup" 990 "fsGroup" 990 "seccompProfile" (dict "type" "RuntimeDefault")) | toYaml | nindent 2 }}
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
{{- with .Values.imagePullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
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
