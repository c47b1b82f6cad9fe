# docs/operations/kubernetes.md explains these. NAME is the release's name, with "-stratalog" after it unless it has that word.

# Brokers, numbered from 1. Lowering it decommissions the highest ones before their pods go.
replicas: 3

image:
  # Required: no image is published. Build cluster/Dockerfile and push it to a registry of yours.
  repository: ""
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# Kubernetes does not let an upgrade change these.
storage:
  size: 100Gi
  # Empty: the cluster's default class.
  className: ""

# A limit of the processor would hold up heartbeats and syncs along with everything else.
resources:
  requests: { cpu: 1, memory: 1Gi }
  limits: { memory: 4Gi }

tls:
  # false: nothing is encrypted, and whoever reaches the peer port can join as a broker.
  enabled: true
  # A Secret with tls.crt, tls.key and ca.crt. Empty: NAME-tls.
  secretName: ""
  # Whether clients may (optional) or must (required) show a certificate of ca.crt.
  clientAuth: none

admin:
  # false: the cluster begins without users, open to all who reach it.
  enabled: true
  name: admin
  # A Secret with the key "password". Empty: NAME-admin.
  secretName: ""

kafka:
  # Opens the ports for Kafka's clients.
  enabled: true

# Access from outside of Kubernetes, through one Service for each broker.
external:
  enabled: false
  # NodePort or LoadBalancer.
  type: NodePort
  # The host that clients are told; {id} stands for the broker's id. Empty, with NodePort: the address of the broker's node.
  host: ""
  # With NodePort, a broker has these ports plus its id.
  basePort: 30100
  kafkaBasePort: 30200
  # Of each Service; {id} stands for the broker's id.
  annotations: {}
  # With LoadBalancer, the networks that may connect. Empty: all.
  sourceRanges: []

archive:
  # s3://bucket/prefix. Empty: no archive.
  url: ""
  # Empty: Amazon's.
  endpoint: ""
  region: ""
  # Whether new topics are archived unless they say otherwise.
  default: false
  # A Secret whose key "keys" has the lines AWS_ACCESS_KEY_ID=... and AWS_SECRET_ACCESS_KEY=...
  secretName: ""
  # A Secret with the ca.crt of the endpoint. Empty: the system's authorities.
  caSecretName: ""

serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
  # A Secret whose key "token" is of a user that may describe the cluster. Required with admin.enabled.
  tokenSecretName: ""

# The Job that decommissions brokers before their pods go.
resizeHook:
  enabled: true

placement:
  # required: a node runs at most one broker. preferred: brokers share a node when they have to.
  nodes: required
  # required: a broker waits rather than making zones uneven; its nodes must have zones.
  zones: preferred

# Further settings of the brokers, by their dotted names: `retention.ms: 604800000`.
config: {}

clusterDomain: cluster.local
# How long DNS may answer with the old address of a pod. No pod is ready sooner.
dnsCacheSeconds: 30
# An existing account. Empty: the namespace's default one. Its token is not mounted.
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
