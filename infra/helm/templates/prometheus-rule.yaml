{{- if (.Values.prometheusRule).enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "hypercache.name" . }}
  labels:
    {{- merge (include "hypercache.labels" (list . "metrics") | fromYaml) (.Values.prometheusRule.labels | default dict) | toYaml | nindent 4 }}
spec:
  {{- /* A link to the rules that Compose loads. */}}
  {{- .Files.Get "files/alerts.yml" | nindent 2 }}
{{- end }}
