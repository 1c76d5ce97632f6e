{{/* The two layouts: nodes, and separate processes. All templates take the root context. */}}

{{/*
"true" for nodes. The value is absent after helm upgrade --reuse-values from an earlier chart.
An empty one is resolved once, by whether the release has the volumes of separate bookies.
*/}}
{{- define "tallyring.nodes" -}}
{{- if eq (toString .Values.layout) "" }}
{{- $bookie := dict "root" . "role" "bookie" "number" 1 }}
{{- $separate := and (.Capabilities.APIVersions.Has "v1/PersistentVolumeClaim") (or
  (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (include "tallyring.claim" $bookie))
  (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "tallyring.name" $bookie))) }}
{{- $_ := set .Values "layout" (ternary "separate" "nodes" (not (empty $separate))) }}
{{- end -}}
{{ if eq (.Values.layout | default "separate") "nodes" }}true{{ end }}
{{- end }}

{{/* The role whose pods run the shards. */}}
{{- define "tallyring.shardRole" -}}
{{ if include "tallyring.nodes" . }}node{{ else }}shard{{ end }}
{{- end }}

{{/* The role whose pods run the ZooKeeper servers. */}}
{{- define "tallyring.voterRole" -}}
{{ if include "tallyring.nodes" . }}node{{ else }}zookeeper{{ end }}
{{- end }}

{{/* The number of ZooKeeper servers. */}}
{{- define "tallyring.voters" -}}
{{ if include "tallyring.nodes" . }}{{ .Values.node.voters }}{{ else }}{{ .Values.zookeeper.replicas }}{{ end }}
{{- end }}

{{/* The roles that are StatefulSets, comma-separated. */}}
{{- define "tallyring.numberedRoles" -}}
{{ if include "tallyring.nodes" . }}node{{ else }}zookeeper,bookie,shard{{ end }}
{{- end }}
