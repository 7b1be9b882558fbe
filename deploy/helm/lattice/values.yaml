# docs/kubernetes.md has the procedures. NAME stands for the name of the release, or for fullnameOverride.

# false renders nothing, for the condition of a parent chart.
enabled: true

# Set it only at the installation: with another name, the pods get new, empty volumes.
fullnameOverride: ""

# The labels that select the pods. Empty: those of the installed release; for a new one 'app: NAME', and for a new subchart
# app.kubernetes.io/name and app.kubernetes.io/instance.
selectorLabels: {}

# Pod NAME-K is node K + 1. The cluster has to be told of a change: see "Add or remove a node".
nodes: 3

image: lattice
# Empty: the default of Kubernetes.
imagePullPolicy: ""
imagePullSecrets: []

# OnDelete: an upgrade changes only the pods that you delete. See "Upgrade while a pod is down".
updateStrategy: RollingUpdate

# Added to the pods of the nodes. The job that verifies the archive gets the labels too.
podLabels: {}
podAnnotations: {}

priorityClassName: ""

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 990
  runAsGroup: 990
  fsGroup: 990
  seccompProfile: { type: RuntimeDefault }

# Of each node. Kubernetes does not allow a change after the installation; resize the claims themselves.
storage:
  size: 20Gi
  # Empty: the default class.
  className: ""

resources:
  requests: { cpu: "1", memory: 1Gi }
  limits: { memory: 4Gi }

placement:
  # false allows a trial on one machine.
  separateHosts: true
  # "required": a pod waits rather than make the zones uneven. All hosts then need the label topology.kubernetes.io/zone.
  zones: preferred
  nodeSelector: {}
  tolerations: []

secrets:
  # Has cluster.secret, tokens.json and operator.token, as 'lattice cert init --chart NAME' writes them. Empty: NAME-access.
  access: ""
  # Has tls.crt, tls.key and ca.crt, as cert-manager writes them. Empty: those of the secret above, if it has them.
  tls: ""

# Serves etcd's API on port 2379.
etcd:
  enabled: false
  # Older history is compacted. 0: never, for a client that compacts it, such as Kubernetes.
  keepMinutes: 60

# Serves the HTTP API for records on port 8101 (docs/http.md).
http:
  enabled: false

# The continuous archive (docs/operations/backup.md). Credentials come from serviceAccountName or env.
archive:
  # s3://BUCKET/PREFIX or azblob://ACCOUNT/CONTAINER/PREFIX. Empty: no archive.
  target: ""
  # With archive.key of the access secret.
  encrypted: true
  keepDays: 14
  # When a job runs 'lattice archive verify', in the format of cron. Empty: never.
  verifySchedule: "30 3 * * *"
  # Its temporary volume, with the class of storage.className. A replay needs about three times the data.
  verifyStorage: 60Gi

# Makes the nodes a standby of another cluster (docs/operations/standby.md), until 'lattice admin promote'.
standby:
  # The archive.target of that cluster. Empty: no standby.
  source: ""
  # With archive.key of the access secret.
  encrypted: true
  delayMinutes: 0

# Keeps the data of an Orleans application in PostgreSQL (docs/orleans/reports.md).
mirror:
  # Its ServiceId. Empty: no mirror.
  service: ""
  # The connection string without the password, such as "Host=reports;Database=shop;Username=mirror".
  to: ""
  # Has 'token', the database's 'password', and a client's tls.crt, tls.key and ca.crt.
  secret: ""
  # False for a cluster without TLS.
  tls: true
  # One writes, and the others wait.
  replicas: 1

# halt: a diverged node waits for an operator. rebuild: it takes its data from the others (docs/operations/troubleshooting.md).
onDivergence: halt

# An existing service account, for example one that has a role for the bucket. Empty: the default one.
serviceAccountName: ""

# Tables and keys of docs/configuration.md, for example: { cluster: { replicas: 3 }, telemetry: { log_level: debug } }
settings: {}

# Further variables of the nodes, such as LATTICE_MEMBERSHIP from a secret.
env: []

# Evictions take one node at a time.
disruptionBudget: true

# Has an effect only if the cluster's network enforces policies. Tokens apply in any case.
networkPolicy:
  enabled: true
  # Peers that may use the gateways, etcd's API and the HTTP API.
  clients:
    - podSelector: { matchLabels: { lattice-client: "true" } }
  # Peers that may read the metrics and the status page.
  monitoring:
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } }

# Objects of the Prometheus Operator.
prometheus:
  serviceMonitor: false
  rules: false
  # The labels by which your Prometheus selects these objects.
  labels: {}
