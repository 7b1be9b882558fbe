{{- if and (include "lattice.enabled" .) .Values.archive.target .Values.archive.verifySchedule -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "lattice.name" . | trunc 45 | trimSuffix "-" }}-verify
spec:
  schedule: {{ quote .Values.archive.verifySchedule }}
  concurrencyPolicy: Forbid
  # A finished pod keeps its temporary volume.
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata:
          # Not those of the nodes: the service and the disruption budget must not count this pod.
          labels:
            {{- merge (dict "lattice-verify" (include "lattice.name" .)) (.Values.podLabels | default dict) | toYaml | nindent 12 }}
        spec:
          restartPolicy: Never
          {{- include "lattice.pod" . | nindent 10 }}
          containers:
            - name: verify
              image: {{ quote .Values.image }}
              {{- with .Values.imagePullPolicy }}
              imagePullPolicy: {{ . }}
              {{- end }}
              args:
                - archive
                - verify
                - --from
                - {{ quote .Values.archive.target }}
                {{- with (.Values.standby).source }}
                - --standby-source
                - {{ quote . }}
                {{- end }}
                {{- if .Values.archive.encrypted }}
                - --key-file
                - /run/secrets/lattice/archive.key
                {{- end }}
              {{- with .Values.env }}
              env: {{ toJson . }}
              {{- end }}
              resources: {{ toJson .Values.resources }}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: temporary, mountPath: /tmp }
                - { name: access, mountPath: /run/secrets/lattice, readOnly: true }
          volumes:
            - name: access
              secret: { secretName: {{ include "lattice.access" . }}, defaultMode: 0440 }
            - name: temporary
              ephemeral:
                volumeClaimTemplate:
                  spec:
                    accessModes: [ReadWriteOnce]
                    {{- with .Values.storage.className }}
                    storageClassName: {{ . }}
                    {{- end }}
                    resources:
                      requests: { storage: {{ .Values.archive.verifyStorage }} }
{{- end }}
