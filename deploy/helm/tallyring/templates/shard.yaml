{{- $ranges := index .Values.shard.settings "cluster.ranges" | default 64 | int }}
{{- if gt (int .Values.shard.replicas) $ranges }}
{{- fail (printf "shard.replicas: %v (expected: at most the number of ranges, %d)" .Values.shard.replicas $ranges) }}
{{- end }}
{{- /*
A shard drains on SIGTERM, so it needs a grace period but no preStop hook.
The controller of a new cluster waits up to 5 s for controller.expected-members shards. The value is a high
constant, because a value that followed shard.replicas would restart all shards on every scaling.
*/}}
{{- include "tallyring.numbered" (dict
  "root" .
  "role" "shard"
  "verb" "shard-server"
  "values" .Values.shard
  "ports" (dict "grpc" 7071 "metrics" 7300)
  "data" false
  "stop" (add .Values.shard.drainSeconds 20)
  "settings" (dict
    "shard.id" "shard-$(POD_NUMBER)"
    "shard.host" (include "tallyring.host" (dict "root" . "role" "shard"))
    "shard.zone" "$(ZONE)"
    "zookeeper.connect" (include "tallyring.zookeepers" .)
    "controller.expected-members" 1000
    "shutdown.drain-timeout" (printf "%vs" .Values.shard.drainSeconds)
    "metrics.host" "0.0.0.0"
    "metrics.max-metrics" 200
    "metrics.port" 7300)) }}
