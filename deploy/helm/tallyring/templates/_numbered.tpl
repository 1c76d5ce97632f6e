{{/*
The headless Service, StatefulSet and PodDisruptionBudget of a role whose pods are numbered from 1.
Takes the arguments of tallyring.pod.
*/}}
{{- define "tallyring.numbered" -}}
# Pods get DNS names before they are ready, because they must find each other to start.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "tallyring.name" . }}
  labels:
    {{- include "tallyring.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "tallyring.selector" . | nindent 4 }}
  ports:
    {{- range $name, $number := .ports }}
    - name: {{ $name }}
      port: {{ $number }}
      targetPort: {{ $name }}
    {{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "tallyring.name" . }}
  labels:
    {{- include "tallyring.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "tallyring.name" . }}
  replicas: {{ .values.replicas }}
  ordinals:
    start: 1
  # The pods need each other to become ready. Rolling updates still restart one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "tallyring.selector" . | nindent 6 }}
  template:
    {{- include "tallyring.pod" . | nindent 4 }}
  {{- if .data }}
  # The volumes are retained when pods are deleted or the release is uninstalled.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .values.storage.size }}
  {{- end }}
---
{{ include "tallyring.budget" . }}
{{- end }}

{{/* Allows one unavailable pod during node drains. A pod that is not ready can always be evicted. */}}
{{- define "tallyring.budget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "tallyring.name" . }}
  labels:
    {{- include "tallyring.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "tallyring.selector" . | nindent 6 }}
{{- end }}
