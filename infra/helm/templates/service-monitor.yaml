{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "hypercache.name" . }}
  labels:
    {{- merge (include "hypercache.labels" (list . "metrics") | fromYaml) .Values.serviceMonitor.labels | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: hypercache
      app.kubernetes.io/instance: {{ quote .Release.Name }}
  endpoints:
    - port: admin
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      # The alert rules select this job.
      relabelings:
        - { action: replace, targetLabel: job, replacement: hypercache }
{{- end }}
