# See docs/operations/kubernetes.md. values.schema.json lists the allowed values.

image:
  # Required: where you have pushed <repository>/coordinator, <repository>/storage-node and <repository>/gateway.
  repository: ''
  # The chart's appVersion if empty. A role's imageTag overrides it.
  tag: ''
  # Each role has its own image. A digest (sha256:...) replaces its tag. For NATS, put the digest into nats.image.
  digest: { coordinator: '', storage: '', gateway: '' }
  pullPolicy: IfNotPresent
  pullSecrets: []

cluster:
  # Clusters that share NATS need different names.
  name: hypercache
  # The default number of replicas. An existing store keeps its own.
  replicationFactor: 3
  # The consistency level and the eviction policy of new stores; quorum and noeviction if empty. For a cache, use the policy sieve.
  consistency: ''
  policy: ''
  # Makes the store `default` durable, also in an existing cluster. It needs three storage nodes.
  durable: false
  # How long the store `default` keeps earlier versions, such as 24h or 7d; off if empty. In an existing cluster, it turns
  # history on or extends it, but never shortens it.
  history: ''
  # The disk limit of that history on each storage node, such as 4gb; 1gb if empty. It never lowers an existing limit.
  maxHistory: ''
  # The key prefixes that the store `default` of a new cluster keeps together, such as ['bull:', 'rq:']. [''] is the whole
  # store, [] is none, and null is ['bull:'].
  together: null

# Settings of all roles by variable name, such as HC_LOG_LEVEL: DEBUG. Lists and mappings are passed as JSON. Each role also has
# `settings` of its own, and `extraEnv` for variables that come from secrets.
settings: {}

auth:
  enabled: true
  # A secret with the key `password`, for the user `default`. If empty, the chart generates one.
  existingSecret: ''

# Port 26379, for clients that are configured for Redis Sentinel. Setting a master name turns it on.
sentinel:
  masterNames: []
  # A secret with the key `password`, for the Sentinel port. If empty, that port needs no login.
  existingSecret: ''

# TLS for the Redis protocol and REST.
tls:
  # A secret with tls.crt and tls.key. Setting it turns TLS on.
  existingSecret: ''
  # The secret's key for the CA certificate; empty to trust the system's CAs.
  caKey: ca.crt
  # A name that the certificate covers; <name>.<namespace>.svc if empty.
  serverName: ''
  # Require client certificates. The scale-down job then presents tls.crt, which must allow client authentication.
  clientAuth: false

# With `required`, two pods of one role never share a Kubernetes node. Use `preferred` for a test cluster with fewer nodes.
antiAffinity: required
# DoNotSchedule enforces an even spread of each role over the zones, and needs a zone label on every Kubernetes node.
zoneSpread: ScheduleAnyway

# These six values apply to all pods, and merge with the chart's defaults. The sections coordinator, storage, gateway, nats,
# backup, updater and scaleDown accept them too.
podLabels: {}
priorityClassName: ''
# Its terms are added to those of antiAffinity.
affinity: {}
# The default is user, group and fsGroup 1000, with the runtime's seccomp profile. '' removes a field.
podSecurityContext: {}
extraVolumes: []
extraVolumeMounts: []

# The account of all pods except the updater, which has its own. Its token is not mounted.
serviceAccount:
  create: false
  # If empty, <name> with `create`, and otherwise the namespace's default account.
  name: ''
  annotations: {}

# The job that drains surplus storage nodes before an upgrade or a rollback removes them.
scaleDown:
  enabled: true
  # Give Helm a longer --timeout than this.
  timeoutSeconds: 1500
  # Proceed even if the entries of caches may not fit into the remaining nodes. Those of other stores must fit.
  allowEviction: false

# Scheduled backups of all stores to a volume.
backup:
  enabled: false
  # In the time zone of the Kubernetes controller manager. The alert HyperCacheBackupTooOld expects one backup a day.
  schedule: 0 3 * * *
  # The number of backups to keep. The volume needs room for one more.
  keep: 7
  # A PersistentVolumeClaim for the files. If empty, the chart creates one, which outlasts `helm uninstall`.
  existingClaim: ''
  persistence: { size: 50Gi, storageClass: '' }
  # For all attempts of one backup together.
  timeoutSeconds: 7200
  # Further flags of `hypercache backup`.
  extraArgs: []
  # The job holds about four times the largest value in memory.
  resources:
    requests: { cpu: 500m, memory: 256Mi }
    limits: { memory: 1Gi }
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []

# Continuous backup to object storage: see docs/operations/archive.md.
archive:
  # s3://bucket/path turns it on.
  url: ''
  # A Secret with AWS_* variables. It is not needed if the service account has a role for the bucket.
  existingSecret: ''
  # Further flags of `hypercache backup --follow`, such as --every=10s, --keep=30d or --sse=AES256.
  extraArgs: []
  resources:
    requests: { cpu: 250m, memory: 400Mi }
    limits: { memory: 1Gi }
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []

# Replaces NATS servers, coordinators and storage nodes one at a time, and only when the others have caught up. It needs a Role.
# Without it, Kubernetes updates the three roles at once, and may stop a pod while another one is down.
updater:
  enabled: true
  podAnnotations: {}

# Admits only the release's own pods and these peers, in the format of a NetworkPolicy's `from`. It does not restrict egress.
networkPolicy:
  enabled: false
  # May use the gateways' Redis, REST and Sentinel ports. The default is every pod of the namespace.
  clients: [{ podSelector: {} }]
  # May use the admin ports, as Prometheus does.
  monitoring: []

coordinator:
  replicas: 3
  imageTag: ''
  persistence: { size: 1Gi, storageClass: '' }
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 512Mi }
  settings: {}
  extraEnv: []
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []

storage:
  # Change this with `helm upgrade`. `kubectl scale` does not drain the nodes that it removes.
  replicas: 3
  imageTag: ''
  persistence: { size: 10Gi, storageClass: '' }
  # Whether the nodes also serve Redis Cluster clients, on port 6379 (docs/operations/cluster-port.md).
  clusterPort: false
  # How long a stopping node may transfer partitions.
  drainTimeoutSeconds: 30
  # How long the other nodes must have been caught up before an update stops the next one.
  minReadySeconds: 30
  # The stores may use 60 % of the memory limit, unless HC_NODE_MEMORY_LIMIT is set.
  # Set it if the memory limit is below 1334Mi: see docs/deployment-guide.md#memory.
  resources:
    requests: { cpu: '1', memory: 2Gi }
    limits: { memory: 2Gi }
  settings: {}
  extraEnv: []
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []

gateway:
  # Ignored with autoscaling.
  replicas: 2
  imageTag: ''
  autoscaling:
    enabled: false
    minReplicas: 2
    maxReplicas: 8
    # In percent of the CPU request. A gateway uses about one core at most.
    targetCpuPercent: 70
  service:
    type: ClusterIP
    # The networks that may use a LoadBalancer, such as 10.0.0.0/8.
    loadBalancerSourceRanges: []
    annotations: {}
  resources:
    requests: { cpu: '1', memory: 512Mi }
    limits: { memory: 1Gi }
  settings: {}
  extraEnv: []
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []

nats:
  # Servers of an external NATS cluster, such as nats://nats.example:4222. If empty, the chart runs NATS.
  externalServers: []
  # How services log in to an external cluster: users, creds or none. The bundled servers need `users`.
  auth: users
  # For `users`, the keys gateway, storage-node and coordinator hold those users' passwords. The bundled servers also need
  # operator and route; the chart generates all five if this is empty. For `creds`, the key nats.creds holds the file.
  existingSecret: ''
  tls:
    enabled: false
    # A secret with ca.crt, and with tls.crt and tls.key for the bundled servers. Optional for an external cluster.
    existingSecret: ''
  # The remaining values apply to the bundled servers.
  replicas: 3
  image: nats:2.14-alpine
  resources:
    requests: { cpu: 500m, memory: 1280Mi }
    limits: { memory: 1280Mi }
  # Keep this below the memory limit.
  goMemoryLimit: 1GiB
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

# The alert rules of infra/prometheus/alerts.yml. They need the Prometheus Operator, and assume one cluster per Prometheus.
prometheusRule:
  enabled: false
  labels: {}
