{{- if and (include "lattice.enabled" .) (.Values.mirror).service -}}
{{- $mirror := .Values.mirror }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "lattice.name" . }}-mirror
spec:
  replicas: {{ $mirror.replicas | default 1 }}
  selector:
    matchLabels: { lattice-mirror: {{ include "lattice.name" . | quote }} }
  template:
    metadata:
      # Not those of the nodes: the service and the disruption budget must not count this pod.
      labels:
        {{- merge (dict "lattice-mirror" (include "lattice.name" .)) (.Values.podLabels | default dict) | toYaml | nindent 8 }}
    spec:
      {{- include "lattice.pod" . | nindent 6 }}
      containers:
        - name: mirror
          image: {{ quote .Values.image }}
          {{- with .Values.imagePullPolicy }}
          imagePullPolicy: {{ . }}
          {{- end }}
          args: [mirror, run, {{ quote $mirror.service }}, --token-file, /run/secrets/mirror/token]
          env:
            - name: LATTICE_MIRROR_TO
              value: {{ required "mirror.to needs the connection string of the database" $mirror.to | quote }}
            - name: PGPASSWORD
              valueFrom:
                secretKeyRef: { name: {{ required "mirror.secret needs the name of a secret" $mirror.secret }}, key: password, optional: true }
            - name: LATTICE_ENDPOINTS
              value: {{ regexReplaceAll "[0-9]+=(\\S+):5001" (include "lattice.peers" . | trim) "${1}:30001" | replace " " "," | quote }}
            {{- if ne (toString $mirror.tls) "false" }}
            - { name: LATTICE_TLS_CA, value: /run/secrets/mirror/ca.crt }
            - { name: LATTICE_TLS_CERT, value: /run/secrets/mirror/tls.crt }
            - { name: LATTICE_TLS_KEY, value: /run/secrets/mirror/tls.key }
            {{- end }}
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: access, mountPath: /run/secrets/mirror, readOnly: true }
      volumes:
        - name: access
          secret: { secretName: {{ $mirror.secret }}, defaultMode: 0440 }
{{- end }}
