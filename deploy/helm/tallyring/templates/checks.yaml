{{- /* Rejects values that Kubernetes would accept but that break the cluster. Renders no object. */}}

{{- /* A pod's revision label is its StatefulSet's name and 11 characters, and has at most 63. */}}
{{- if gt (len .Release.Name) 42 }}
{{- fail (printf "release name: %s (expected: at most 42 characters)" .Release.Name) }}
{{- end }}

{{- /* The StatefulSets of the release; empty for an installation and under helm template. */}}
{{- $running := dict }}
{{- range $role := list "zookeeper" "bookie" "shard" }}
{{- $name := include "tallyring.name" (dict "root" $ "role" $role) }}
{{- if $.Release.IsUpgrade }}{{ $_ := set $running $role (lookup "apps/v1" "StatefulSet" $.Release.Namespace $name) }}{{ end }}
{{- end }}
{{- $help := `See "Helm upgrades" in docs/guides/containers.md` }}

{{- with $running.zookeeper }}
{{- if and .spec.replicas (ne (int .spec.replicas) (int $.Values.zookeeper.replicas)) }}
{{- fail (printf "zookeeper.replicas cannot change from %v to %v while the servers run, because they could form a quorum without the newest data. %s" .spec.replicas $.Values.zookeeper.replicas $help) }}
{{- end }}
{{- end }}

{{- with $running.shard }}
{{- if and .spec.replicas (contains "TALLY_TLS_CERT" (toJson .spec)) (not (include "tallyring.secure" $)) }}
{{- fail (printf "security.enabled cannot be set to false while the shards run, because pods with and without TLS cannot connect. %s" $help) }}
{{- end }}
{{- end }}

{{- range $role := list "zookeeper" "bookie" }}
{{- with get $running $role }}
{{- $size := (first .spec.volumeClaimTemplates).spec.resources.requests.storage }}
{{- $wanted := (get $.Values $role).storage.size }}
{{- if ne (include "tallyring.bytes" $size) (include "tallyring.bytes" $wanted) }}
{{- fail (printf "%s.storage.size cannot change from %s to %s before the volumes have been resized. %s" $role $size $wanted $help) }}
{{- end }}
{{- end }}
{{- end }}
