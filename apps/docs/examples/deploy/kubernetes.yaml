# Generated from apps/chart by `pnpm manifests`.
# Three voters. The secret holdfast-tokens has HOLDFAST_PEER_TOKEN and HOLDFAST_CLIENT_TOKEN.
# The secret holdfast-tls has tls.crt, tls.key and ca.crt. The certificate allows serverAuth and clientAuth,
# and has the names *.holdfast.NAMESPACE.svc and holdfast.NAMESPACE.svc, with your namespace in them.
# Programs dial these long names, too: TLS accepts no wildcard as short as *.holdfast.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: holdfast
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "holdfast"
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: holdfast }
---
apiVersion: v1
kind: Service
metadata:
  name: holdfast
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "holdfast"
spec:
  clusterIP: None
  # Nodes must find each other before they are ready, and programs must reach one that waits for a takeover.
  publishNotReadyAddresses: true
  selector: { app: holdfast }
  ports:
    - { name: locks, port: 7400 }
    - { name: http, port: 7500 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast
  labels:
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/instance: "holdfast"
spec:
  serviceName: holdfast
  replicas: 3
  # A node may need the others to become ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: holdfast
  template:
    metadata:
      labels:
        app: holdfast
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/name: holdfast
      annotations:
        prometheus.io/port: "7500"
        prometheus.io/scrape: "true"
    spec:
      automountServiceAccountToken: false
      # Kubernetes would add variables such as HOLDFAST_PORT, which mean something else to a node.
      enableServiceLinks: false
      # A node that stops hands the locks of its programs over, which may take a minute.
      terminationGracePeriodSeconds: 90
      securityContext:
        fsGroup: 1000
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector:
              matchLabels:
                app: holdfast
            topologyKey: kubernetes.io/hostname
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: holdfast }
      containers:
        - name: node
          image: holdfast:0.5.0
          imagePullPolicy: IfNotPresent
          # Only the pods in HOLDFAST_PEERS ever vote, and a bootstrap needs all of them with empty disks.
          # So none can happen while a voter of the cluster is left, however you scale.
          command:
            - sh
            - -c
            - |
              case "$HOLDFAST_PEERS" in
                *"$HOLDFAST_NAME="*) exec holdfast node ;;
                *) exec holdfast node --join --votes 0 ;;
              esac
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 500m
              memory: 1Gi
          envFrom:
            - secretRef: { name: holdfast-tokens }
          env:
            - name: HOLDFAST_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: HOLDFAST_HOST
              value: '0.0.0.0'
            - name: HOLDFAST_ADVERTISE
              value: wss://$(HOLDFAST_NAME).holdfast.$(NAMESPACE).svc:7400
            - name: HOLDFAST_PEERS
              value: >-
                holdfast-0=wss://holdfast-0.holdfast.$(NAMESPACE).svc:7400,
                holdfast-1=wss://holdfast-1.holdfast.$(NAMESPACE).svc:7400,
                holdfast-2=wss://holdfast-2.holdfast.$(NAMESPACE).svc:7400
            # A stopping node waits for its programs, whose DNS caches may have old addresses of the other pods.
            - name: HOLDFAST_SHUTDOWN_TIMEOUT_MS
              value: '45000'
            - name: HOLDFAST_TLS_CERT
              value: /etc/holdfast/tls/tls.crt
            - name: HOLDFAST_TLS_KEY
              value: /etc/holdfast/tls/tls.key
            - name: HOLDFAST_TLS_CA
              value: /etc/holdfast/tls/ca.crt
            - name: HOLDFAST_HTTP_HOST
              value: '0.0.0.0'
            - name: HOLDFAST_HTTP_PORT
              value: '7500'
          ports:
            - { name: locks, containerPort: 7400 }
            - { name: http, containerPort: 7500 }
          livenessProbe:
            httpGet: { path: /livez, port: http }
            failureThreshold: 6
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            initialDelaySeconds: 35
            periodSeconds: 2
            timeoutSeconds: 2
          volumeMounts:
            - { name: data, mountPath: /var/lib/holdfast }
            - { name: tls, mountPath: /etc/holdfast/tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tls
          secret: { secretName: holdfast-tls }
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 100Mi } }
