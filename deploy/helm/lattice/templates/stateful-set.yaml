{{- if include "lattice.enabled" . -}}
{{- include "lattice.checkUpgrade" . }}
{{- include "lattice.checkPods" . }}
{{- $access := include "lattice.access" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "lattice.name" . }}
spec:
  serviceName: {{ include "lattice.name" . }}
  replicas: {{ .Values.nodes }}
  # Together: a majority has to be there before any of them is ready.
  podManagementPolicy: Parallel
  # A rolling update does not wait for a lower pod that is down. Change the template only while all pods are ready, or use OnDelete.
  updateStrategy: { type: {{ .Values.updateStrategy | default "RollingUpdate" }} }
  # Time to catch up before the next one is replaced.
  minReadySeconds: 15
  selector:
    matchLabels: {{ include "lattice.labels" . }}
  template:
    metadata:
      labels:
        {{- merge (include "lattice.labels" . | fromYaml) (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      annotations:
        {{- $annotations := dict "prometheus.io/scrape" "true" "prometheus.io/port" "9001" "kubectl.kubernetes.io/default-container" "lattice" }}
        {{- mergeOverwrite $annotations (.Values.podAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      terminationGracePeriodSeconds: 30
      {{- include "lattice.pod" . | nindent 6 }}
      {{- if .Values.placement.separateHosts }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{ include "lattice.labels" . }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ eq .Values.placement.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector:
            matchLabels: {{ include "lattice.labels" . }}
      initContainers:
        # Keeps the node stopped while the ConfigMap of the volume 'stopped' names the pod. No probe interrupts a restore in here.
        - name: stopped
          command: [bash, -c, 'trap "exit 143" TERM; while [ -e "/run/lattice-stopped/$HOSTNAME" ]; do sleep 1; done']
          {{- include "lattice.container" . | nindent 10 }}
      containers:
        - name: lattice
          {{- include "lattice.container" . | nindent 10 }}
          ports:
            {{- range $name, $port := include "lattice.ports" . | fromYaml }}
            - { name: {{ $name }}, containerPort: {{ $port }} }
            {{- end }}
            - { name: health, containerPort: 9101 }
          # A large state is checked before the node serves.
          startupProbe:
            httpGet: { path: /health/live, port: health }
            periodSeconds: 5
            # A day: a restored node loads all its data before it listens, and would only begin again.
            failureThreshold: 17280
          readinessProbe:
            httpGet: { path: /health/ready, port: health }
            periodSeconds: 5
          livenessProbe:
            httpGet: { path: /health/live, port: health }
            periodSeconds: 10
            failureThreshold: 6
      volumes:
        - name: configuration
          emptyDir: { medium: Memory, sizeLimit: 1Mi }
        - name: temporary
          emptyDir: {}
        - name: access
          {{- if .Values.secrets.tls }}
          projected:
            defaultMode: 0440
            sources:
              - secret: { name: {{ $access }} }
              - secret: { name: {{ .Values.secrets.tls }} }
          {{- else }}
          secret: { secretName: {{ $access }}, defaultMode: 0440 }
          {{- end }}
        - name: stopped
          configMap: { name: {{ include "lattice.name" . }}-stopped, optional: true }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size }} }
{{- end }}
