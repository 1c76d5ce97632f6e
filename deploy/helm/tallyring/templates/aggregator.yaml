{{- $aggregator := dict
  "root" .
  "role" "aggregator"
  "verb" "aggregator"
  "values" .Values.aggregator
  "ports" (dict "http" 7070)
  "data" false
  "preStop" 10
  "stop" 45
  "settings" (dict
    "aggregator.host" "0.0.0.0"
    "aggregator.seeds" (printf "%s:7071" (include "tallyring.seeds" .))) }}
# Serves the web UI, REST and gRPC. Reachable only from inside the Kubernetes cluster.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "tallyring.name" $aggregator }}
  labels:
    {{- include "tallyring.labels" $aggregator | nindent 4 }}
spec:
  selector:
    {{- include "tallyring.selector" $aggregator | nindent 4 }}
  ports:
    - name: http
      port: 7070
      targetPort: http
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "tallyring.name" $aggregator }}
  labels:
    {{- include "tallyring.labels" $aggregator | nindent 4 }}
spec:
  replicas: {{ .Values.aggregator.replicas }}
  selector:
    matchLabels:
      {{- include "tallyring.selector" $aggregator | nindent 6 }}
  template:
    {{- include "tallyring.pod" $aggregator | nindent 4 }}
---
{{ include "tallyring.budget" $aggregator }}
