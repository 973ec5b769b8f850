# No image is published: build the Dockerfile of the manual, and push it to your registry.
image:
  repository: holdfast
  # Default: the chart's version. A digest may follow, as in 1.2.3@sha256:...
  tag: ''
  pullPolicy: IfNotPresent
imagePullSecrets: []

replicas: 3

# How the nodes agree on their members: kubernetes, postgres, etcd or voters. An upgrade cannot change it.
membership: kubernetes

# How long a silent program keeps its locks, 0 to 10000. Default: 10000 for a new cluster; a running one keeps its own.
# A pod stops if this differs from its cluster's, so first run: holdfast timing sessionTimeoutMs=...
sessionTimeoutMs: null

store:
  # For kubernetes: let the nodes create NAME-record and NAME-record.tickets, so that Argo CD does not track each write.
  omitSecret: false
  # For postgres and etcd: your Secret with the store's URL in the key HOLDFAST_STORE.
  urlSecret: ''
  # Your Secret with files that the URL names, such as a CA. They appear in /etc/holdfast/store.
  filesSecret: ''
  # How long locks outlast the store, and how long grants pause after all pods vanish. 0: 60 s for a new cluster.
  # With a single replica, or a dead one, HOLDFAST_SINGLE_NODE_OUTAGE_MS applies instead, which extraEnv can set.
  outageMs: 0

voters:
  # The first 3 or 5 pods vote. Further replicas only serve locks.
  count: 3
  # One machine must not take the majority along. Turn this off only for a try on fewer machines than replicas.
  onePerMachine: true
  storageClassName: ''
  size: 100Mi

tokens:
  # Your Secret with HOLDFAST_PEER_TOKEN and HOLDFAST_CLIENT_TOKEN. Default: NAME-tokens, generated if absent.
  existingSecret: ''

tls:
  # Your Secret with tls.crt, tls.key and ca.crt. Default: NAME-tls, generated if absent.
  existingSecret: ''
  # Or let cert-manager issue NAME-tls from a private CA: { name: my-ca, kind: ClusterIssuer }
  issuerRef: {}

# '::' for pods with IPv6.
listenHost: 0.0.0.0

networkPolicy:
  enabled: true
  # Who may connect to port 7400, besides the nodes. Default: the pods of this namespace.
  clientsFrom:
    - podSelector: {}
  # Who may read health and metrics on port 7500. Default: those, and Prometheus in any namespace.
  metricsFrom:
    - podSelector: {}
    - namespaceSelector: {}
      podSelector:
        matchLabels: { app.kubernetes.io/name: prometheus }

podDisruptionBudget:
  enabled: true

# These two need the Prometheus Operator. Give them the labels that your Prometheus selects.
podMonitor:
  enabled: false
  interval: 5s
  labels: {}
prometheusRule:
  enabled: false
  # Where you host the manual, to which the alerts link. Default: where `pnpm manual` serves it.
  manualUrl: ''
  labels: {}
# A ConfigMap for Grafana's dashboard sidecar.
dashboard:
  enabled: false
  labels: { grafana_dashboard: '1' }

# The heap and the number of locks follow the limit of memory. A limit of cpu would delay heartbeats.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

livenessProbe:
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  # The next pod must not stop while DNS caches still have this pod's old address. The node serves meanwhile.
  initialDelaySeconds: 35
  periodSeconds: 2
  timeoutSeconds: 2

# Voters also get fsGroup 1000 for their volumes, unless you set one or OpenShift assigns it.
podSecurityContext:
  runAsNonRoot: true
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

# Further settings of the nodes, such as { name: HOLDFAST_LOG_LEVEL, value: debug }.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
podLabels: {}
podAnnotations: {}
priorityClassName: ''
nodeSelector: {}
tolerations: []
# The chart adds an anti-affinity that spreads the pods over machines.
affinity: {}
# Default: spread over zones where possible.
topologySpreadConstraints: []
