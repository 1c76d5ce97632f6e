{{/* The pod of the security Job. Called with a dict of "root", "role" and "values". */}}
{{- define "tallyring.securityPod" -}}
metadata:
  labels:
    {{- include "tallyring.selector" . | nindent 4 }}
spec:
  restartPolicy: OnFailure
  serviceAccountName: {{ include "tallyring.name" . }}
  enableServiceLinks: false
  {{- include "tallyring.place" . | nindent 2 }}
  containers:
    - name: security
      {{- include "tallyring.program" . | nindent 6 }}
      args:
        - init
        - security
        - /tmp/security
        - --hosts
        - {{ include "tallyring.hosts" .root | quote }}
        - --kubernetes-secret
        - {{ include "tallyring.secret" .root }}
      resources:
        {{- toYaml .values.resources | nindent 8 }}
      volumeMounts:
        - name: tmp
          mountPath: /tmp
  volumes:
    - name: tmp
      emptyDir: {medium: Memory}
{{- end }}
