{{/* The container of the StatefulSet. */}}
{{- define "holdfast.node" -}}
{{- $name := include "holdfast.name" . -}}
- name: node
  image: {{ include "holdfast.image" . }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  {{- if eq .Values.membership "voters" }}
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
  {{- end }}
  securityContext: {{- toYaml .Values.securityContext | nindent 4 }}
  resources: {{- toYaml .Values.resources | nindent 4 }}
  envFrom:
    - secretRef: { name: {{ include "holdfast.tokensSecret" . }} }
  env:
    - name: HOLDFAST_NAME
      valueFrom: { fieldRef: { fieldPath: metadata.name } }
    - name: NAMESPACE
      valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
    - name: HOLDFAST_HOST
      value: {{ .Values.listenHost | squote }}
    - name: HOLDFAST_ADVERTISE
      value: wss://$(HOLDFAST_NAME).{{ $name }}.$(NAMESPACE).svc:7400
    {{- if eq .Values.membership "voters" }}
    - name: HOLDFAST_PEERS
      value: >-
        {{- range until (int .Values.voters.count) }}{{ if . }},{{ end }}
        {{ $name }}-{{ . }}=wss://{{ $name }}-{{ . }}.{{ $name }}.$(NAMESPACE).svc:7400
        {{- end }}
    {{- else if eq .Values.membership "kubernetes" }}
    - name: HOLDFAST_STORE
      value: kubernetes:{{ $name }}-record
    {{- else }}
    - name: HOLDFAST_STORE
      valueFrom: { secretKeyRef: { name: {{ .Values.store.urlSecret }}, key: HOLDFAST_STORE } }
    # A pod does not start while the running ones use another database.
    - name: HOLDFAST_SERVICE_ADDRESS
      value: wss://{{ $name }}.$(NAMESPACE).svc:7400
    {{- end }}
    {{- if not (kindIs "invalid" .Values.sessionTimeoutMs) }}
    - name: HOLDFAST_SESSION_TIMEOUT_MS
      value: {{ int .Values.sessionTimeoutMs | squote }}
    {{- end }}
    {{- with .Values.store.outageMs }}
    - name: HOLDFAST_OUTAGE_MS
      value: {{ int . | squote }}
    {{- end }}
    {{- if not (contains "\"HOLDFAST_SHUTDOWN_TIMEOUT_MS\"" (toJson .Values.extraEnv)) }}
    # A stopping node waits for its programs, whose DNS caches may have old addresses of the other pods.
    - name: HOLDFAST_SHUTDOWN_TIMEOUT_MS
      value: '45000'
    {{- end }}
    - name: HOLDFAST_TLS_CERT
      value: /etc/holdfast/tls/tls.crt
    - name: HOLDFAST_TLS_KEY
      value: /etc/holdfast/tls/tls.key
    - name: HOLDFAST_TLS_CA
      value: /etc/holdfast/tls/ca.crt
    - name: HOLDFAST_HTTP_HOST
      value: {{ .Values.listenHost | squote }}
    - name: HOLDFAST_HTTP_PORT
      value: '7500'
    {{- with .Values.extraEnv }}{{ toYaml . | nindent 4 }}{{ end }}
  ports:
    - { name: locks, containerPort: 7400 }
    - { name: http, containerPort: 7500 }
  livenessProbe:
    httpGet: { path: /livez, port: http }
    {{- with .Values.livenessProbe }}{{ toYaml . | nindent 4 }}{{ end }}
  readinessProbe:
    httpGet: { path: /readyz, port: http }
    {{- with .Values.readinessProbe }}{{ toYaml . | nindent 4 }}{{ end }}
  volumeMounts:
    - { name: data, mountPath: /var/lib/holdfast }
    - { name: tls, mountPath: /etc/holdfast/tls, readOnly: true }
    - { name: tmp, mountPath: /tmp }
    {{- if .Values.store.filesSecret }}
    - { name: store, mountPath: /etc/holdfast/store, readOnly: true }
    {{- end }}
    {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
