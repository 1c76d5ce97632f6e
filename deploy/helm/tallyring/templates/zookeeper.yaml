{{- $role := dict "root" . "role" "zookeeper" }}
{{- $servers := list }}
{{- range $number := untilStep 1 (add1 .Values.zookeeper.replicas | int) 1 }}
{{- /* Fully qualified, so that a pod resolves its own name from /etc/hosts before DNS has it. */}}
{{- $host := printf "%s-%d.%s" (include "tallyring.name" $role) $number (include "tallyring.domain" $role) }}
{{- $servers = append $servers (printf "%d@%s:7190:7191" $number $host) }}
{{- end }}
{{- include "tallyring.numbered" (dict
  "root" .
  "role" "zookeeper"
  "verb" "zookeeper"
  "values" .Values.zookeeper
  "ports" (dict "client" 7090 "quorum" 7190 "election" 7191 "metrics" 7300)
  "data" true
  "stop" 30
  "settings" (dict
    "zookeeper.id" "$(POD_NUMBER)"
    "zookeeper.host" "0.0.0.0"
    "zookeeper.servers" (join "," $servers)
    "zookeeper.data-dir" "/var/lib/tallyring/zookeeper"
    "metrics.host" "0.0.0.0"
    "metrics.port" 7300)) }}
