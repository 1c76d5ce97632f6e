{{- /* Rejects values that Kubernetes would accept but that break the cluster. Renders no object. */}}

{{- /* A pod's revision label is its StatefulSet's name and 11 characters, and has at most 63. */}}
{{- if gt (len .Release.Name) 42 }}
{{- fail (printf "release name: %s (expected: at most 42 characters)" .Release.Name) }}
{{- end }}

{{- $nodes := eq (include "tallyring.nodes" .) "true" }}
{{- $shardRole := include "tallyring.shardRole" . }}
{{- $help := `See "Helm upgrades" in docs/guides/containers.md` }}

{{- /* The StatefulSets of the layout; empty for an installation and under helm template. */}}
{{- $running := dict }}
{{- range $role := include "tallyring.numberedRoles" . | splitList "," }}
{{- $name := include "tallyring.name" (dict "root" $ "role" $role) }}
{{- if $.Release.IsUpgrade }}{{ $_ := set $running $role (lookup "apps/v1" "StatefulSet" $.Release.Namespace $name) }}{{ end }}
{{- end }}

{{- /* Only an API server lists kinds. Without one, a lookup fails in some tools that embed Helm. */}}
{{- $online := .Capabilities.APIVersions.Has "v1/PersistentVolumeClaim" }}

{{- /* Volumes outlive their release, so an installation can strand data too. */}}
{{- if and $online (not (get $running $shardRole)) }}
{{- $found := dict }}
{{- range $layout, $role := dict "nodes" "node" "separate" "bookie" }}
{{- $pod := dict "root" $ "role" $role "number" 1 }}
{{- $_ := set $found $layout (or
  (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (include "tallyring.claim" $pod))
  (lookup "apps/v1" "StatefulSet" $.Release.Namespace (include "tallyring.name" $pod))) }}
{{- end }}
{{- $wanted := ternary "nodes" "separate" $nodes }}
{{- $other := ternary "separate" "nodes" $nodes }}
{{- if and (get $found $other) (not (get $found $wanted)) }}
{{- fail (printf `layout cannot change from %s to %s, because the cluster would start without the data of %s. Set layout=%s, or see "Change the layout" in docs/guides/containers.md` $other $wanted (get $found $other).metadata.name $other) }}
{{- end }}
{{- end }}

{{- if and $nodes (not .Values.node) }}
{{- fail "layout=nodes needs the values of node, which an earlier chart did not have. Use --reset-then-reuse-values instead of --reuse-values" }}
{{- end }}

{{- /* Only these values are empty by default, which shows that the user has set them. */}}
{{- range $role := ternary (list "zookeeper" "bookie" "shard" "aggregator") (list "node") $nodes }}
{{- range $name := list "settings" "zoneLabel" "nodeSelector" "tolerations" "storage.className" }}
{{- $value := get $.Values $role }}
{{- range splitList "." $name }}{{ $value = get ($value | default dict) . }}{{ end }}
{{- if $value }}
{{- fail (printf "%s.%s has no effect with this layout. %s" $role $name (ternary (printf "Set node.%s instead, or layout=separate" $name) "Set layout=nodes, or remove it" $nodes)) }}
{{- end }}
{{- end }}
{{- end }}

{{- $shards := get .Values $shardRole }}
{{- $ranges := index $shards.settings "cluster.ranges" | default 64 | int }}
{{- if gt (int $shards.replicas) $ranges }}
{{- fail (printf "%s.replicas: %v (expected: at most the number of ranges, %d)" $shardRole $shards.replicas $ranges) }}
{{- end }}

{{- $copies := index $shards.settings "cluster.replicas" | default 3 | int }}
{{- $bookies := (get .Values (ternary "node" "bookie" $nodes)).replicas | int }}
{{- if not (or (eq $copies 3) (and (eq $copies 5) (ge $bookies 5))) }}
{{- fail (printf "cluster.replicas: %d (expected: 3, or 5 with at least five nodes or bookies)" $copies) }}
{{- end }}
{{- if $nodes }}
{{- if lt (int .Values.node.replicas) (int .Values.node.voters) }}
{{- fail (printf "node.replicas: %v (expected: at least node.voters, %v)" .Values.node.replicas .Values.node.voters) }}
{{- end }}
{{- /* The chart cannot see whether a removed node's replicas are restored, so the deletion of its claim confirms that. */}}
{{- $claim := include "tallyring.claim" (dict "root" . "role" "node" "number" (add .Values.node.replicas 2)) }}
{{- if $online }}
{{- $volume := lookup "v1" "PersistentVolumeClaim" .Release.Namespace $claim }}
{{- if and $volume (not (dig "metadata" "deletionTimestamp" "" $volume)) }}
{{- fail (printf `node.replicas cannot be %v while the claim %s exists, because removing two nodes at once can lose data. See "Add or remove a node" in docs/guides/containers.md` $.Values.node.replicas $claim) }}
{{- end }}
{{- end }}
{{- end }}

{{- with get $running (include "tallyring.voterRole" .) }}
{{- $voters := ternary (regexFindAll ":7190:" (toJson .spec.template.spec) -1 | len) (int .spec.replicas) $nodes }}
{{- $wanted := include "tallyring.voters" $ | int }}
{{- if and .spec.replicas (ne $voters $wanted) }}
{{- fail (printf "%s cannot change from %d to %d while the servers run, because they could form a quorum without the newest data. %s" (ternary "node.voters" "zookeeper.replicas" $nodes) $voters $wanted $help) }}
{{- end }}
{{- end }}

{{- /* Separate processes can add TLS in steps, through their settings. Nodes cannot. */}}
{{- with get $running $shardRole }}
{{- $secure := eq (include "tallyring.secure" $) "true" }}
{{- if and .spec.replicas (ne (contains "TALLY_TLS_CERT" (toJson .spec)) $secure) (or $nodes (not $secure)) }}
{{- fail (printf "security.enabled cannot be set to %t while the %ss run, because pods with and without TLS cannot connect. %s" $secure $shardRole $help) }}
{{- end }}
{{- end }}

{{- range $role := list "node" "zookeeper" "bookie" }}
{{- with get $running $role }}
{{- $size := (first .spec.volumeClaimTemplates).spec.resources.requests.storage }}
{{- $wanted := (get $.Values $role).storage.size }}
{{- if ne (include "tallyring.bytes" $size) (include "tallyring.bytes" $wanted) }}
{{- fail (printf "%s.storage.size cannot change from %s to %s before the volumes have been resized. %s" $role $size $wanted $help) }}
{{- end }}
{{- end }}
{{- end }}
