{{/*
The pod of a process. Called with a dict:
  root      the root context
  role      the component name, used in object names and labels
  verb      the tally subcommand to run
  values    the role's values
  settings  the settings that the chart sets, by configuration key
  ports     port numbers by name; probes use metrics, or else http
  data      whether the pod has a persistent volume
  stop      the termination grace period in seconds, including preStop
  command   optional: replaces the image's entry point
  resources optional: replaces those of the values
  delay     optional: seconds after the process's start before its pod can be ready
  pause     optional: seconds that the process must be ready before its pod is
  preStop   optional: seconds that the pod keeps serving before it receives SIGTERM
*/}}
{{- define "tallyring.pod" -}}
metadata:
  labels:
    {{- include "tallyring.selector" . | nindent 4 }}
  {{- $annotations := dict "prometheus.io/scrape" "true" "prometheus.io/port" (include "tallyring.probed" .) }}
  {{- if eq (include "tallyring.probedBy" .) "HTTPS" }}{{ $_ := set $annotations "prometheus.io/scheme" "https" }}{{ end }}
  {{- range $name, $value := .root.Values.podAnnotations }}{{ $_ := set $annotations $name $value }}{{ end }}
  annotations:
    {{- toYaml $annotations | nindent 4 }}
spec:
  # Service links could collide with settings: a Service named tally-shard would set TALLY_SHARD_PORT.
  enableServiceLinks: false
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: {{ .stop }}
  {{- include "tallyring.place" . | nindent 2 }}
  affinity:
    podAntiAffinity:
      {{- if and .data .root.Values.separateNodes }}
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              {{- include "tallyring.selector" . | nindent 14 }}
      {{- else }}
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels:
                {{- include "tallyring.selector" . | nindent 16 }}
      {{- end }}
  topologySpreadConstraints:
    - topologyKey: topology.kubernetes.io/zone
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          {{- include "tallyring.selector" . | nindent 10 }}
  containers:
    - name: {{ .role }}
      {{- include "tallyring.program" . | nindent 6 }}
      {{- with .command }}
      command:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      args: [{{ .verb }}]
      env:
        {{- include "tallyring.environment" . | nindent 8 }}
      ports:
        {{- range $name, $number := .ports }}
        - name: {{ $name }}
          containerPort: {{ $number }}
        {{- end }}
      {{- with .preStop }}
      # Kubernetes removes the pod from its Service concurrently with stopping it, so new connections still
      # arrive for a moment. The built-in sleep action needs Kubernetes 1.30.
      lifecycle:
        preStop:
          exec:
            command: [sleep, {{ . | quote }}]
      {{- end }}
      # A separate process listens once it has reached its dependencies, and exits if it cannot reach them.
      # A node listens at once. Only readiness fails while it waits or is cut off, so its vote and its replicas stay.
      startupProbe:
        httpGet: {path: /livez, port: {{ include "tallyring.probed" . }}, scheme: {{ include "tallyring.probedBy" . }}}
        periodSeconds: 2
        failureThreshold: 150
      livenessProbe:
        httpGet: {path: /livez, port: {{ include "tallyring.probed" . }}, scheme: {{ include "tallyring.probedBy" . }}}
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        httpGet: {path: /readyz, port: {{ include "tallyring.probed" . }}, scheme: {{ include "tallyring.probedBy" . }}}
        periodSeconds: 5
        timeoutSeconds: 5
        {{- with .delay }}
        initialDelaySeconds: {{ . }}
        {{- end }}
        {{- with .pause }}
        # Kubernetes before 1.34 ignores minReadySeconds when it updates Parallel pods (its issue 119234).
        successThreshold: {{ div . 5 | add1 }}
        {{- end }}
      resources:
        {{- toYaml (.resources | default .values.resources) | nindent 8 }}
      volumeMounts:
        # Libraries unpack their native code here, and a separate shard caches history files.
        - name: tmp
          mountPath: /tmp
        {{- if .data }}
        - name: data
          mountPath: /var/lib/tallyring
        {{- end }}
        {{- if include "tallyring.secure" .root }}
        - name: security
          mountPath: {{ include "tallyring.securityFolder" .root }}
          readOnly: true
        {{- end }}
  volumes:
    - name: tmp
      emptyDir: {}
    {{- if include "tallyring.secure" .root }}
    - name: security
      projected:
        # Readable by the process's group.
        defaultMode: 0440
        sources:
          {{- include "tallyring.securitySources" . | trim | nindent 10 }}
    {{- end }}
{{- end }}

{{/* A pod's user, image pull secrets and scheduling constraints. */}}
{{- define "tallyring.place" -}}
securityContext:
  runAsNonRoot: true
  {{- /* Absent after helm upgrade --reuse-values from an earlier chart. */}}
  {{- $user := .root.Values.userId | default 10001 }}
  {{- if ne (toString $user) "platform" }}
  runAsUser: {{ int64 $user }}
  runAsGroup: {{ int64 $user }}
  fsGroup: {{ int64 $user }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
{{- with .root.Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
{{- with .values.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .values.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* A container's image and security context. */}}
{{- define "tallyring.program" -}}
image: "{{ .root.Values.image.repository }}:{{ .root.Values.image.tag | default .root.Chart.AppVersion }}"
imagePullPolicy: {{ .root.Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end }}

{{/* The port for probes and metrics. */}}
{{- define "tallyring.probed" -}}
{{ .ports.metrics | default .ports.http }}
{{- end }}

{{/* The scheme of that port. Bookies and ZooKeeper use HTTP: they expose only process and disk metrics. */}}
{{- define "tallyring.probedBy" -}}
{{ if and (include "tallyring.secure" .root) (has .role (list "node" "shard" "aggregator")) }}HTTPS{{ else }}HTTP{{ end }}
{{- end }}

{{/* The container's environment. Settings in the values override those of the chart. */}}
{{- define "tallyring.environment" -}}
{{- $settings := include "tallyring.securitySettings" . | fromYaml }}
{{- range $name, $value := .settings }}{{ $_ := set $settings $name $value }}{{ end }}
{{- range $name, $value := .values.settings }}{{ $_ := set $settings $name $value }}{{ end -}}
- name: POD_IP
  valueFrom: {fieldRef: {fieldPath: status.podIP}}
{{- if ne .role "aggregator" }}
- name: POD_NUMBER
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
{{- end }}
{{- if hasKey .values "zoneLabel" }}
- name: ZONE
  {{- if .values.zoneLabel }}
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['{{ .values.zoneLabel }}']"}}
  {{- else }}
  valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
  {{- end }}
{{- end }}
{{- if and (has .role (list "node" "aggregator")) (include "tallyring.secure" .root) }}
# Read-only credentials for tally commands run with kubectl exec.
- name: TALLY_CA
  value: {{ include "tallyring.securityFolder" .root }}/ca.pem
- name: TALLY_TOKEN_FILE
  value: {{ include "tallyring.securityFolder" .root }}/read.token
{{- end }}
{{- range $name, $value := $settings }}
- name: TALLY_{{ $name | upper | replace "." "_" | replace "-" "_" }}
  value: {{ if kindIs "float64" $value }}{{ int64 $value | quote }}{{ else }}{{ $value | quote }}{{ end }}
{{- end }}
{{- end }}
