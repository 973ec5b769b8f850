# Generated from apps/chart by `pnpm manifests`.
# A service whose pods each have a node beside the program. Scale it as you like. It needs Kubernetes 1.29 or later.
# The secret holdfast-store has HOLDFAST_STORE, the URL of the database. The secret holdfast-client has HOLDFAST_CLIENT_TOKEN.
# The program connects to ws://127.0.0.1:7400 with `follow: false`, because it can use no other pod's node.
# A program that embeds its node needs none of this.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 3
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      # Kubernetes would add variables such as HOLDFAST_PORT, which mean something else to a node.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        - name: holdfast
          image: holdfast:0.5.0
          # So the node starts before the program, and stops after it.
          restartPolicy: Always
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 256Mi }
          envFrom:
            - secretRef: { name: holdfast-store }
            - secretRef: { name: holdfast-client }
          env:
            - name: HOLDFAST_HOST
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - name: HOLDFAST_HTTP_HOST
              value: 0.0.0.0
          # A readiness probe would take all pods out of their Service while the nodes wait for a takeover.
          startupProbe:
            httpGet: { path: /readyz, port: 7500 }
            periodSeconds: 1
            failureThreshold: 600
          volumeMounts:
            - { name: holdfast-data, mountPath: /var/lib/holdfast }
            - { name: holdfast-tmp, mountPath: /tmp }
      containers:
        - name: shop
          image: shop:1.0.0
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
          envFrom:
            - secretRef: { name: holdfast-client }
      volumes:
        - { name: holdfast-data, emptyDir: {} }
        - { name: holdfast-tmp, emptyDir: {} }
