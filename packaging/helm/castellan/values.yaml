# SPDX-License-Identifier: Apache-2.0
# doc/operations/kubernetes.md explains these values.

image:
  # Push the image that `make image` builds to your registry, and name it here.
  repository: localhost/castellan
  tag: ""  # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

fullnameOverride: ""
clusterDomain: cluster.local
# Default: a random id, chosen when the cluster forms.
clusterId: ""

# The number of brokers. They are also the controllers, unless controllers.dedicated is true.
replicaCount: 3

# Settings of server.properties, for all nodes. A change restarts the pods one at a time.
config: {}
# Validate the settings before each upgrade.
checkSettings: true

persistence:
  size: 20Gi
  storageClass: ""  # default: that of the Kubernetes cluster
resources:
  requests: {cpu: 500m, memory: 1Gi}
nodeSelector: {}
tolerations: []
# Each pod of a StatefulSet needs a Kubernetes node of its own. false only prefers that, for a test cluster.
requireSeparateNodes: true
affinity: {}  # replaces that rule

controllers:
  # Cannot be changed after the installation.
  dedicated: false
  # The rest applies only to dedicated controllers.
  replicaCount: 3
  persistence:
    size: 5Gi
    storageClass: ""
  resources:
    requests: {cpu: 100m, memory: 256Mi}
  nodeSelector: {}
  tolerations: []
  affinity: {}

rack:
  # The label of the Kubernetes node that becomes broker.rack, such as topology.kubernetes.io/zone.
  nodeLabel: ""

tls:
  # A Secret with tls.crt, tls.key and ca.crt. All listeners then use TLS.
  secretName: ""
  # Whether clients need a certificate: none, requested or required.
  clientAuth: none
  # Further subjects that are accepted as nodes, such as CN=kafka,O=Example. For a change of the certificate's subject.
  nodeSubjects: []

sasl:
  # A Secret with one key for each user. The value is the password. Clients must then log in.
  usersSecretName: ""
  mechanism: SCRAM-SHA-512
  # Delete the users that the Secret does not have.
  deleteOtherUsers: true
  # Needed only without TLS: a Secret whose key `password` the nodes use with each other.
  nodeSecretName: ""

authorization:
  enabled: false
  superUsers: []  # such as User:admin

http:
  # Serve /metrics and the web page over HTTPS, with the certificate of tls.secretName. SCRAM users can then log in to
  # the page.
  tls: false
  # Require a SCRAM user's login for /metrics. The Secret has the keys `username` and `password`, for the PodMonitor.
  metricsSecretName: ""

networkPolicy:
  # Close the nodes' own ports (9091, 9093 and 9990) to the pods of other applications.
  enabled: false
  # Who may connect to port 9092, as the `from` of a NetworkPolicy. Default: everybody.
  clients: []
  # Who else may connect to port 9990, such as Prometheus.
  http: []

external:
  # LoadBalancer or NodePort: one Service for each broker. Empty: no access from outside.
  type: ""
  # The advertised host. @ORDINAL@ and @POD_NAME@ are replaced.
  # Default: the address of the load balancer, or of the Kubernetes node.
  host: ""
  port: 9094            # of each load balancer
  firstNodePort: 31090  # of broker 0; the others follow
  annotations: {}       # of each Service, with the same placeholders
  loadBalancerSourceRanges: []

tieredStorage:
  # An existing S3 bucket. Empty: no tiered storage.
  bucket: ""
  region: us-east-1
  # The URL of a server other than Amazon's. The bucket is then part of the path.
  endpoint: ""
  # The beginning of each key. Give each cluster its own, and do not change it.
  keyPrefix: ""
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Default: the role of the ServiceAccount or of the machine.
  secretName: ""

maintenance:
  # These pods keep their volume but do not start their node, from their next start on. For offline tools.
  pods: []

podDisruptionBudget:
  enabled: true

# Both need the Prometheus Operator.
monitoring:
  podMonitor:
    enabled: false
    interval: 30s
    labels: {}
  prometheusRule:
    enabled: false
    labels: {}

balance:
  # An upgrade drains brokers before it removes them, and rebalances after it has added some.
  onScale: true
  # The time for that. Keep it below the --timeout of helm, which is 300 s by default.
  timeoutSeconds: 240
  # castellan.balance.mode: off, repair or full.
  mode: repair

# A ValidatingAdmissionPolicy that refuses `kubectl scale` to fewer pods. Needs Kubernetes 1.30 and cluster-wide rights.
refuseDirectScaleDown: false

serviceAccount:
  annotations: {}
podAnnotations: {}
podLabels: {}
priorityClassName: ""
minReadySeconds: 5
terminationGracePeriodSeconds: 120
# The longest start, including log recovery, before the container is restarted.
startupTimeoutSeconds: 1800
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# The pods of the hooks, and the one that sets the SCRAM users.
tools:
  resources:
    requests: {cpu: 10m, memory: 32Mi}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
