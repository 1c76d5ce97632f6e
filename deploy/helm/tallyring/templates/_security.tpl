{{/* TLS and authentication. All but the last two templates take the root context. */}}

{{/*
"true" if security is enabled. By default, a release that was installed without it stays without it:
during a rolling restart, pods with and without TLS could not connect to each other.
*/}}
{{- define "tallyring.secure" -}}
{{- if kindIs "bool" .Values.security.enabled -}}
{{- if .Values.security.enabled }}true{{ end -}}
{{- else if .Release.IsUpgrade -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-%s" .Release.Name (include "tallyring.shardRole" .)) -}}
{{- if or (not $running) (contains "TALLY_TLS_CERT" (toJson $running)) }}true{{ end -}}
{{- else -}}
true
{{- end -}}
{{- end }}

{{/*
"true" if ZooKeeper servers require TLS between each other. By default, an ensemble that runs without it
stays without it, because a restarted server must be able to rejoin the others.
*/}}
{{- define "tallyring.secureEnsemble" -}}
{{- $running := "" -}}
{{- if .Release.IsUpgrade -}}
{{- $running = lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-zookeeper" .Release.Name) -}}
{{- end -}}
{{- if or (not $running) (contains "TALLY_TLS_SERVERS" (toJson $running)) }}true{{ end -}}
{{- end }}

{{/* The name of the secret with the certificates and tokens. */}}
{{- define "tallyring.secret" -}}
{{ .Values.security.existingSecret | default (printf "%s-security" .Release.Name) }}
{{- end }}

{{/* The mount path of that secret. */}}
{{- define "tallyring.securityFolder" -}}
/etc/tallyring/security
{{- end }}

{{/* The DNS names in the server certificate. */}}
{{- define "tallyring.hosts" -}}
{{- $hosts := list -}}
{{- range $role := include "tallyring.numberedRoles" . | splitList "," -}}
{{- $domain := include "tallyring.domain" (dict "root" $ "role" $role) -}}
{{- $hosts = concat $hosts (list $domain (printf "*.%s" $domain)) -}}
{{- end -}}
{{- $aggregator := include "tallyring.name" (dict "root" . "role" "aggregator") -}}
{{- $hosts = append $hosts $aggregator -}}
{{- range $end := list "" ".svc" (printf ".svc.%s" .Values.clusterDomain) -}}
{{- $hosts = append $hosts (printf "%s.%s%s" $aggregator $.Release.Namespace $end) -}}
{{- end -}}
{{- join "," (concat $hosts .Values.security.hosts) -}}
{{- end }}

{{/* A role's security settings, as YAML. Takes the arguments of tallyring.pod. */}}
{{- define "tallyring.securitySettings" -}}
{{- $folder := include "tallyring.securityFolder" .root -}}
{{- if include "tallyring.secure" .root -}}
tls.cert: {{ $folder }}/server.pem
tls.key: {{ $folder }}/server.key
tls.ca: {{ $folder }}/ca.pem
{{- if has .role (list "node" "shard" "aggregator") }}
auth.callers: {{ $folder }}/callers
{{- end }}
{{- if and (eq .role "zookeeper") (include "tallyring.secureEnsemble" .root) }}
tls.servers: required
{{- end }}
{{- if has .role (list "node" "shard") }}
tls.storage: "true"
zookeeper.login: {{ $folder }}/zookeeper.login
{{- end }}
{{- end -}}
{{- end }}

{{/*
The sources of a pod's security volume. A pod gets only the files that its settings name, so ca.key and
admin.token stay out of it, and a file that the values add, such as a JWKS, is mounted. Takes the arguments of tallyring.pod.
*/}}
{{- define "tallyring.securitySources" -}}
{{- $folder := printf "%s/" (include "tallyring.securityFolder" .root) -}}
{{- $settings := include "tallyring.securitySettings" . | fromYaml -}}
{{- range $name, $value := .values.settings }}{{ $_ := set $settings $name $value }}{{ end -}}
{{- $files := list -}}
{{- range $value := values $settings -}}
{{- if contains $folder (toString $value) }}{{ $files = append $files (splitList $folder $value | last) }}{{ end -}}
{{- end -}}
{{- $tlsKeys := dict "server.pem" "tls.crt" "server.key" "tls.key" "ca.pem" "ca.crt" -}}
{{- $tls := list -}}
{{- $others := list -}}
{{- range $file := $files | uniq | sortAlpha -}}
{{- if and $.root.Values.security.tlsSecret (hasKey $tlsKeys $file) -}}
{{- $tls = append $tls (dict "key" (get $tlsKeys $file) "path" $file) -}}
{{- else -}}
{{- $others = append $others (dict "key" $file "path" $file) -}}
{{- end -}}
{{- end -}}
{{- /* A source without items would mount the whole secret. */ -}}
{{- with $tls }}
- secret:
    name: {{ $.root.Values.security.tlsSecret | quote }}
    items: {{ toJson . }}
{{- end }}
{{- with $others }}
- secret:
    name: {{ include "tallyring.secret" $.root | quote }}
    items: {{ toJson . }}
{{- end }}
{{- if and (has .role (list "node" "aggregator")) (not (has "read.token" $files)) }}
# Only kubectl exec uses it, and security.existingSecret need not have it.
- secret:
    name: {{ include "tallyring.secret" .root | quote }}
    optional: true
    items: [{key: read.token, path: read.token}]
{{- end }}
{{- end }}
