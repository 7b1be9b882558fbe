# Three nodes as a StatefulSet: pod lattice-K is node K+1. Written by deploy/helm/manifest.sh from the Helm chart, which has more options.
# docs/kubernetes.md describes both. On a machine with the lattice binary and kubectl:
#   lattice cert init lattice-setup --chart lattice
#   kubectl create secret generic lattice-access --from-file=lattice-setup/secret
#   kubectl apply -f lattice.yaml
#   kubectl exec lattice-0 -- lattice status
# Both containers need the same 'image' and 'env'. If you have added LATTICE_MEMBERSHIP, keep it when you take over a newer version of this file.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: lattice
spec:
  podSelector:
    matchLabels: { app: "lattice" }
  policyTypes: [Ingress]
  ingress:
    # Nodes.
    - from:
        - podSelector: { matchLabels: { app: "lattice" } }
      ports: [{ port: 5001 }, { port: 30001 }]
    # Applications.
    - from:
        - podSelector:
            matchLabels:
              lattice-client: "true"
      ports: [{ port: 30001 }]
    # Prometheus.
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports: [{ port: 9001 }]
    # The kubelet's probes.
    - ports: [{ port: 9101 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: lattice
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: "lattice" }
---
apiVersion: v1
kind: Service
metadata:
  name: lattice
  labels: { app: "lattice" }
spec:
  clusterIP: None
  # Nodes find each other before they serve.
  publishNotReadyAddresses: true
  selector: { app: "lattice" }
  ports:
    - { name: gateway, port: 30001 }
    - { name: metrics, port: 9001 }
    - { name: silo, port: 5001 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: lattice
spec:
  serviceName: lattice
  replicas: 3
  # Together: a majority has to be there before any of them is ready.
  podManagementPolicy: Parallel
  # A rolling update does not wait for a lower pod that is down. Change the template only while all pods are ready, or use OnDelete.
  updateStrategy: { type: RollingUpdate }
  # Time to catch up before the next one is replaced.
  minReadySeconds: 15
  selector:
    matchLabels: { app: "lattice" }
  template:
    metadata:
      labels:
        app: lattice
      annotations:
        kubectl.kubernetes.io/default-container: lattice
        prometheus.io/port: "9001"
        prometheus.io/scrape: "true"
    spec:
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      securityContext:
        fsGroup: 990
        runAsGroup: 990
        runAsNonRoot: true
        runAsUser: 990
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: "lattice" }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: "lattice" }
      initContainers:
        # Keeps the node stopped while the ConfigMap of the volume 'stopped' names the pod. No probe interrupts a restore in here.
        - name: stopped
          command: [bash, -c, 'trap "exit 143" TERM; while [ -e "/run/lattice-stopped/$HOSTNAME" ]; do sleep 1; done']
          image: "lattice"
          env:
            - name: LATTICE_PEERS
              value: "1=lattice-0.lattice:5001 2=lattice-1.lattice:5001 3=lattice-2.lattice:5001"
            - name: LATTICE_ZONE
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: "1"
              memory: 1Gi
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
      containers:
        - name: lattice
          image: "lattice"
          env:
            - name: LATTICE_PEERS
              value: "1=lattice-0.lattice:5001 2=lattice-1.lattice:5001 3=lattice-2.lattice:5001"
            - name: LATTICE_ZONE
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: "1"
              memory: 1Gi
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
          ports:
            - { name: gateway, containerPort: 30001 }
            - { name: metrics, containerPort: 9001 }
            - { name: silo, containerPort: 5001 }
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
          secret: { secretName: lattice-access, defaultMode: 0440 }
        - name: stopped
          configMap: { name: lattice-stopped, optional: true }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
