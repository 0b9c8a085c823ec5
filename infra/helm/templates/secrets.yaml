{{- /* Generated passwords. An upgrade keeps the existing ones. NATS needs a password that starts with a letter. */}}
{{- $secrets := dict }}
{{- if and .Values.auth.enabled (not .Values.auth.existingSecret) }}
{{- $_ := set $secrets (include "hypercache.authSecret" .) (list "password") }}
{{- end }}
{{- if not (or .Values.nats.externalServers .Values.nats.existingSecret) }}
{{- $_ := set $secrets (include "hypercache.natsSecret" .) (list "gateway" "storage-node" "coordinator" "operator" "route") }}
{{- end }}
{{- range $name, $keys := $secrets }}
{{- $existing := (lookup "v1" "Secret" $.Release.Namespace $name).data | default dict }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "hypercache.labels" (list $ "credentials") | nindent 4 }}
data:
  {{- range $keys }}
  {{ . }}: {{ get $existing . | default (randAlpha 40 | b64enc) | quote }}
  {{- end }}
{{- end }}
