{{- if and (include "tallyring.secure" .) (not .Values.security.existingSecret) }}
{{- $security := dict "root" . "role" "security" "values" .Values.security }}
{{- $pod := include "tallyring.securityPod" $security }}
# Creates the secret that all pods wait for if it is missing, and renews a certificate that is about to expire.
# The secret is not part of the release. It is retained like the volumes, because it has their ZooKeeper login.
apiVersion: batch/v1
kind: Job
metadata:
  # A Job is immutable, so its name changes with its pod. The revision makes each helm upgrade run it; under
  # helm template the revision is always 1.
  name: {{ include "tallyring.name" $security }}-{{ printf "%v %s" .Release.Revision $pod | sha256sum | trunc 8 }}
  labels:
    {{- include "tallyring.labels" $security | nindent 4 }}
spec:
  template:
    {{- $pod | nindent 4 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "tallyring.name" $security }}
  labels:
    {{- include "tallyring.labels" $security | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "tallyring.name" $security }}
  labels:
    {{- include "tallyring.labels" $security | nindent 4 }}
rules:
  # RBAC cannot restrict create to a resource name.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ include "tallyring.secret" . }}]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "tallyring.name" $security }}
  labels:
    {{- include "tallyring.labels" $security | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "tallyring.name" $security }}
subjects:
  - kind: ServiceAccount
    name: {{ include "tallyring.name" $security }}
    namespace: {{ .Release.Namespace }}
{{- end }}
