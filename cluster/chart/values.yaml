# docs/operations/kubernetes.md explains these values. In the comments, NAME is the release's name,
# followed by "-stratalog" unless it already contains that word.

# The number of brokers. Their ids start at 1. If you lower it, the brokers with the highest ids are
# decommissioned before their pods are removed.
replicas: 3

image:
  # Required, because no image is published. Build cluster/Dockerfile and push it to your registry.
  repository: ""
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of image pull Secrets.
  pullSecrets: []

# Kubernetes does not let an upgrade change these.
storage:
  size: 100Gi
  # Defaults to the cluster's default storage class.
  className: ""

# There is no CPU limit, because throttling would also delay heartbeats and fsyncs.
resources:
  requests: { cpu: 1, memory: 1Gi }
  limits: { memory: 4Gi }

tls:
  # If false, nothing is encrypted, and anyone who can reach the peer port can join as a broker.
  enabled: true
  # A Secret with tls.crt, tls.key and ca.crt. Defaults to NAME-tls.
  secretName: ""
  # Whether clients may (optional) or must (required) present a certificate signed by ca.crt.
  clientAuth: none

admin:
  # If false, the cluster starts without users, and anyone who can reach it can do everything.
  enabled: true
  name: admin
  # A Secret with the key "password". Defaults to NAME-admin.
  secretName: ""

kafka:
  # Opens the ports for Kafka clients.
  enabled: true

# Gateways that serve the HTTP API, behind the Service NAME-http on port 9640.
http:
  enabled: false
  replicas: 2
  # The memory for requests in each pod. The pod's limit is twice as much, plus 250 MiB.
  memoryMiB: 256
  # With tls.enabled, a Secret with the gateways' tls.crt and tls.key. Defaults to NAME-http-tls.
  tlsSecretName: ""
  # The names, besides the Service's, under which a cluster without access control is served.
  allowHosts: []
  # Annotations of the Service.
  annotations: {}
  # Lets a drain stop only one gateway at a time. Delete your own budget for these pods first.
  disruptionBudget: false
  # With serviceMonitor.enabled, has Prometheus scrape the gateways too.
  serviceMonitor: false

# Access from outside of Kubernetes, through the one Service NAME-shared in front of all brokers.
# It turns relaying on, and serves the SDK, strata and plain gRPC clients.
sharedService:
  enabled: false
  # LoadBalancer or NodePort.
  type: LoadBalancer
  # The port of the load balancer.
  port: 9095
  # The port on each node. With 0, Kubernetes chooses one.
  nodePort: 0
  annotations: {}
  # With LoadBalancer, the networks that may connect. If empty, all may.
  sourceRanges: []

# Access from outside of Kubernetes, through one Service for each broker. Kafka clients need this.
external:
  enabled: false
  # NodePort or LoadBalancer.
  type: NodePort
  # The host that clients are told to connect to; {id} stands for the broker's id. With NodePort, it
  # defaults to the address of the broker's node.
  host: ""
  # With NodePort, a broker's ports are these numbers plus its id.
  basePort: 30100
  kafkaBasePort: 30200
  # Annotations for each Service; {id} stands for the broker's id.
  annotations: {}
  # With LoadBalancer, the networks that may connect. If empty, all may.
  sourceRanges: []

# The backup, and tiered storage.
archive:
  # s3://bucket/prefix. If empty, there is no backup.
  url: ""
  # Defaults to Amazon S3.
  endpoint: ""
  region: ""
  # Every topic is backed up, unless this is false. A cluster that had a url before 0.11.0 must set
  # true or false.
  default: null
  # Do not set this. Values that lack it were reused from a chart whose own default was false.
  defaultsVersion: 2
  # A Secret whose key "keys" has the lines AWS_ACCESS_KEY_ID=... and AWS_SECRET_ACCESS_KEY=...
  secretName: ""
  # A Secret with the endpoint's ca.crt. Defaults to the system's CA certificates.
  caSecretName: ""
  # Server-side encryption of uploads: AES256, aws:kms or aws:kms:dsse. Defaults to the bucket's.
  encryption: ""
  # The id, alias or ARN of the key for aws:kms.
  kmsKeyId: ""

# Restores a cluster from archive.url when the volumes are empty.
restore:
  # The id of the lost cluster, which is the name of its folder in the store. It may stay set.
  clusterId: ""
  # Further options of `strata cluster restore`, such as --allow-gaps or --rewind=NAME.
  args: []

serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
  # A Secret whose key "token" holds the token of a user that may describe the cluster. Required
  # with admin.enabled.
  tokenSecretName: ""

# The Job that decommissions brokers before their pods are removed.
resizeHook:
  enabled: true

placement:
  # required: a node runs at most one broker. preferred: brokers share a node when they have to.
  nodes: required
  # required: a pod stays pending rather than make the zones uneven, and nodes must have zone labels.
  # preferred: pods are spread over zones where possible.
  zones: preferred

# Further broker settings, by their dotted names, such as `retention.ms: 604800000`.
config: {}

clusterDomain: cluster.local
# How long DNS may return the old address of a pod. No pod is ready sooner.
dnsCacheSeconds: 30
# An existing service account. Defaults to the namespace's default account. Its token is not mounted.
serviceAccountName: ""
priorityClassName: ""
nodeSelector: {}
tolerations: []
podLabels: {}
podAnnotations: {}
# The image's user. Set these to null where the platform assigns ids.
podSecurityContext:
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
