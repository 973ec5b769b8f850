# Generated from apps/chart by `pnpm manifests`.
# A program in Python, Go or C with the agent as its sidecar. It needs Kubernetes 1.29 or later.
# The cluster is in the same namespace: the Helm release holdfast, or kubernetes.yaml.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: billing
spec:
  replicas: 2
  selector:
    matchLabels: { app: billing }
  template:
    metadata:
      labels: { app: billing }
    spec:
      enableServiceLinks: false
      # The agent sees that a Python program still runs while a long call keeps the GIL.
      shareProcessNamespace: true
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        - name: agent
          image: holdfast:0.5.0
          # So the agent starts before the program, and stops after it.
          restartPolicy: Always
          # Only containers that mount the volume see the socket, and they may run as any user.
          command: [holdfast, agent, --socket, /agent/sock, --socket-mode, '666']
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 256Mi }
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: HOLDFAST_ADDRESS
              value: >-
                wss://holdfast-0.holdfast.$(NAMESPACE).svc:7400,
                wss://holdfast-1.holdfast.$(NAMESPACE).svc:7400,
                wss://holdfast-2.holdfast.$(NAMESPACE).svc:7400
            - name: HOLDFAST_ACCESS_TOKEN
              valueFrom: { secretKeyRef: { name: holdfast-tokens, key: HOLDFAST_CLIENT_TOKEN } }
            - name: HOLDFAST_TLS_CA
              value: /etc/holdfast/tls/ca.crt
          startupProbe:
            exec: { command: [test, -S, /agent/sock] }
            periodSeconds: 1
            failureThreshold: 60
          volumeMounts:
            - { name: agent, mountPath: /agent }
            - { name: holdfast-ca, mountPath: /etc/holdfast/tls, readOnly: true }
      containers:
        - name: billing
          image: billing:1.0.0
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
          env:
            - { name: HOLDFAST_AGENT, value: /agent/sock }
          volumeMounts:
            - { name: agent, mountPath: /agent }
      volumes:
        - { name: agent, emptyDir: {} }
        - name: holdfast-ca
          secret:
            secretName: holdfast-tls
            # The nodes' private key stays out of this pod.
            items: [{ key: ca.crt, path: ca.crt }]
