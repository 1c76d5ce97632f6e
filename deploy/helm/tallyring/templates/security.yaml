{{- if and (include "tallyring.secure" .) (not .Values.security.existingSecret) }}
{{- $security := dict "root" . "role" "security" "values" .Values.security }}
{{- $pod := include "tallyring.securityPod" $security }}
# Makes the secret that all pods wait for if it is missing, and a new certificate when the present one ends soon.
# The secret is no part of the release: it stays as the volumes do, and has the login to what is in them.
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
  # A secret that is yet to be made has no name that could be asked for.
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
