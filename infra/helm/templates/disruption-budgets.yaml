{{- $components := list "coordinator" "storage-node" "gateway" }}
{{- if not .Values.nats.externalServers }}{{ $components = append $components "nats" }}{{ end }}
{{- range $components }}
{{- $this := list $ . }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "hypercache.roleName" $this }}
  labels:
    {{- include "hypercache.labels" $this | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "hypercache.selector" $this | nindent 6 }}
{{- end }}
