{{- if eq .Values.membership "kubernetes" }}
{{- $name := include "holdfast.name" . }}
{{- /* With a server it is a hook, as in secrets.yaml, so that not even a forced upgrade erases the record. */}}
{{- range list "-record.tickets" "-record" }}
{{- if not (or $.Values.store.omitSecret (lookup "v1" "Secret" $.Release.Namespace (print $name .))) }}
---
# The nodes write the data. It outlives the release, so that new pods wait for old ones that may still run.
apiVersion: v1
kind: Secret
{{ include "holdfast.metadata" (list $ .) }}
  annotations:
    {{- if lookup "v1" "Service" $.Release.Namespace "" }}
    helm.sh/hook: pre-install,pre-upgrade
    {{- end }}
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
type: Opaque
{{- end }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
{{ include "holdfast.metadata" (list . "") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "holdfast.metadata" (list . "") }}
rules:
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [{{ $name }}-record, {{ $name }}-record.tickets]
    # With create, the nodes restore a deleted record.
    verbs: [get, patch, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "holdfast.metadata" (list . "") }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }} }
{{- end }}
