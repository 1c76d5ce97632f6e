{{/* Object names and addresses. Called with a dict of "root", the root context, and "role". */}}

{{- define "tallyring.name" -}}
{{ .root.Release.Name }}-{{ .role }}
{{- end }}

{{- define "tallyring.selector" -}}
app.kubernetes.io/name: {{ .root.Chart.Name }}
app.kubernetes.io/instance: {{ .root.Release.Name }}
app.kubernetes.io/component: {{ .role }}
{{- end }}

{{- define "tallyring.labels" -}}
{{ include "tallyring.selector" . }}
app.kubernetes.io/version: {{ .root.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .root.Release.Service }}
helm.sh/chart: {{ .root.Chart.Name }}-{{ .root.Chart.Version }}
{{- end }}

{{/* The DNS domain of a role's pods: the fully qualified name of its Service. */}}
{{- define "tallyring.domain" -}}
{{ include "tallyring.name" . }}.{{ .root.Release.Namespace }}.svc.{{ .root.Values.clusterDomain }}
{{- end }}

{{/*
The address that a StatefulSet pod advertises. With TLS it is the DNS name, which the certificate lists.
Without TLS it is the IP address, which avoids stale DNS records after a restart.
*/}}
{{- define "tallyring.host" -}}
{{- if include "tallyring.secure" .root -}}
{{ include "tallyring.name" . }}-$(POD_NUMBER).{{ include "tallyring.domain" . }}
{{- else -}}
$(POD_IP)
{{- end }}
{{- end }}

{{/* The DNS name that resolves to all shards, used as the seed address. */}}
{{- define "tallyring.seeds" -}}
{{- $role := dict "root" . "role" "shard" -}}
{{- if include "tallyring.secure" . }}{{ include "tallyring.domain" $role }}{{ else }}{{ include "tallyring.name" $role }}{{ end -}}
{{- end }}

{{/* The ZooKeeper connect string for shards and bookies. */}}
{{- define "tallyring.zookeepers" -}}
{{- $role := dict "root" . "role" "zookeeper" -}}
{{- $name := include "tallyring.name" $role -}}
{{- $domain := ternary (include "tallyring.domain" $role) $name (eq (include "tallyring.secure" .) "true") -}}
{{- $servers := list -}}
{{- range $number := untilStep 1 (int .Values.zookeeper.replicas | add1 | int) 1 -}}
{{- $servers = append $servers (printf "%s-%d.%s:7090" $name $number $domain) -}}
{{- end -}}
{{- join "," $servers -}}
{{- end }}
