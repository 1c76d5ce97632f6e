{{/* A quantity in bytes. Kubernetes rewrites quantities, for example 1.5Gi to 1536Mi. */}}
{{- define "tallyring.bytes" -}}
{{- $bytes := regexFind "^[0-9.]+" . | float64 -}}
{{- $unit := regexFind "[a-zA-Z]+$" . -}}
{{- $power := get (dict "k" 1 "K" 1 "M" 2 "G" 3 "T" 4 "P" 5 "E" 6) (trunc 1 $unit) | default 0 -}}
{{- range until $power }}{{ $bytes = mulf $bytes (ternary 1024 1000 (hasSuffix "i" $unit)) }}{{ end -}}
{{- if eq $unit "m" }}{{ $bytes = divf $bytes 1000 }}{{ end -}}
{{- printf "%.0f" $bytes -}}
{{- end }}
