# Three nodes. The secret holdfast-tokens has HOLDFAST_PEER_TOKEN and HOLDFAST_CLIENT_TOKEN.
# The secret holdfast-tls has tls.crt, tls.key and ca.crt. The certificate allows serverAuth and clientAuth,
# and has the names *.holdfast.NAMESPACE.svc and holdfast.NAMESPACE.svc, with your namespace in them.
# Programs dial these long names, too: TLS accepts no wildcard as short as *.holdfast.
apiVersion: v1
kind: Service
metadata:
  name: holdfast
spec:
  clusterIP: None
  # The nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app: holdfast }
  ports:
    - { name: locks, port: 7400 }
    - { name: http, port: 7500 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: holdfast
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: holdfast }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast
spec:
  serviceName: holdfast
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: holdfast }
  template:
    metadata:
      labels: { app: holdfast }
      annotations:
        prometheus.io/scrape: 'true'
        prometheus.io/port: '7500'
    spec:
      # Kubernetes would add variables such as HOLDFAST_PORT, which mean something else to a node.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 90
      securityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000 }
      # One machine must not take the majority along. So this needs three machines.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: holdfast }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: holdfast }
      containers:
        - name: node
          image: holdfast:0.2.0
          # The heap and the number of locks follow the limit of memory. A limit of cpu would delay heartbeats.
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          envFrom:
            - secretRef: { name: holdfast-tokens }
          env:
            - name: HOLDFAST_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: HOLDFAST_HOST
              value: 0.0.0.0
            - name: HOLDFAST_ADVERTISE
              value: wss://$(HOLDFAST_NAME).holdfast.$(NAMESPACE).svc:7400
            - name: HOLDFAST_PEERS
              value: >-
                holdfast-0=wss://holdfast-0.holdfast.$(NAMESPACE).svc:7400,
                holdfast-1=wss://holdfast-1.holdfast.$(NAMESPACE).svc:7400,
                holdfast-2=wss://holdfast-2.holdfast.$(NAMESPACE).svc:7400
            # Set this to true when the cluster has begun, before you add nodes.
            - name: HOLDFAST_JOIN
              value: 'false'
            - name: HOLDFAST_TLS_CERT
              value: /etc/holdfast/tls/tls.crt
            - name: HOLDFAST_TLS_KEY
              value: /etc/holdfast/tls/tls.key
            - name: HOLDFAST_TLS_CA
              value: /etc/holdfast/tls/ca.crt
            - name: HOLDFAST_HTTP_HOST
              value: 0.0.0.0
            - name: HOLDFAST_HTTP_PORT
              value: '7500'
          ports:
            - { name: locks, containerPort: 7400 }
            - { name: http, containerPort: 7500 }
          livenessProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
          volumeMounts:
            - { name: data, mountPath: /var/lib/holdfast }
            - { name: tls, mountPath: /etc/holdfast/tls, readOnly: true }
      volumes:
        - name: tls
          secret: { secretName: holdfast-tls }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 100Mi } }
