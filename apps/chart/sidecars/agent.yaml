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
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      initContainers:
        - name: agent
          image: {{ include "holdfast.image" . }}
          # So the agent starts before the program, and stops after it.
          restartPolicy: Always
          # Only containers that mount the volume see the socket, and they may run as any user.
          command: [holdfast, agent, --socket, /agent/sock, --socket-mode, '666']
          securityContext: {{- toYaml .Values.securityContext | nindent 12 }}
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 256Mi }
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: HOLDFAST_ADDRESS
              value: >- {{- include "holdfast.addresses" . | nindent 16 }}
            - name: HOLDFAST_ACCESS_TOKEN
              valueFrom: { secretKeyRef: { name: {{ include "holdfast.tokensSecret" . }}, key: HOLDFAST_CLIENT_TOKEN } }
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
          securityContext: {{- omit .Values.securityContext "readOnlyRootFilesystem" | toYaml | nindent 12 }}
          env:
            - { name: HOLDFAST_AGENT, value: /agent/sock }
          volumeMounts:
            - { name: agent, mountPath: /agent }
      volumes:
        - { name: agent, emptyDir: {} }
        - name: holdfast-ca
          secret:
            secretName: {{ include "holdfast.tlsSecret" . }}
            # The nodes' private key stays out of this pod.
            items: [{ key: ca.crt, path: ca.crt }]
