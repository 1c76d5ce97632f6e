{{- /* Both are absent after helm upgrade --reuse-values from an earlier chart. */}}
{{- range $role := list "backup" "verify" }}
{{- $values := get $.Values $role | default dict }}
{{- if $values.schedule }}
{{- $task := dict "root" $ "role" $role "values" $values }}
{{- $folder := include "tallyring.securityFolder" $ }}
{{- $secure := include "tallyring.secure" $ }}
{{- if and (eq $role "backup") (not $values.to) }}{{ fail "backup.schedule needs backup.to" }}{{ end }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "tallyring.name" $task }}
  labels:
    {{- include "tallyring.labels" $task | nindent 4 }}
spec:
  schedule: {{ $values.schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: {{ $values.deadlineSeconds | default 72000 | int }}
      template:
        metadata:
          labels:
            {{- include "tallyring.selector" $task | nindent 12 }}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          {{- with $values.serviceAccountName }}
          serviceAccountName: {{ . | quote }}
          {{- end }}
          {{- include "tallyring.place" $task | nindent 10 }}
          containers:
            - name: {{ $role }}
              {{- include "tallyring.program" $task | nindent 14 }}
              args:
                - {{ $role }}
                - --server={{ include "tallyring.name" (dict "root" $ "role" "aggregator") }}:7070
                {{- if $secure }}
                - --ca={{ $folder }}/ca.pem
                - --token-file={{ $folder }}/admin.token
                {{- end }}
                {{- range $option := list "to" "endpoint" "keep" }}
                {{- with get $values $option }}
                - {{ printf "--%s=%v" $option . | quote }}
                {{- end }}
                {{- end }}
              {{- with $values.credentialsSecret }}
              envFrom:
                - secretRef:
                    name: {{ . | quote }}
              {{- end }}
              resources:
                {{- toYaml ($values.resources | default dict) | nindent 16 }}
              volumeMounts:
                - name: tmp
                  mountPath: /tmp
                {{- if $secure }}
                - name: security
                  mountPath: {{ $folder }}
                  readOnly: true
                {{- end }}
          volumes:
            - name: tmp
              emptyDir: {}
            {{- if $secure }}
            - name: security
              projected:
                sources:
                  - secret:
                      name: {{ include "tallyring.secret" $ | quote }}
                      items: [{key: admin.token, path: admin.token}]
                  - secret:
                      name: {{ $.Values.security.tlsSecret | default (include "tallyring.secret" $) | quote }}
                      items: [{key: {{ ternary "ca.pem" "ca.crt" (empty $.Values.security.tlsSecret) }}, path: ca.pem}]
            {{- end }}
{{- end }}
{{- end }}
