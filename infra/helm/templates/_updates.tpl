{{/* How the pods of the StatefulSets are replaced. Unless noted, each template takes $. */}}

{{/* Empty if the updater is off. The value is missing after `helm upgrade --reuse-values` from release 0.2.0. */}}
{{- define "hypercache.hasUpdater" -}}
{{- if dig "enabled" true (.Values.updater | default dict) }}true{{ end }}
{{- end }}

{{/* Changes with the StatefulSets, so that each change has a new updater, which is ready when it has finished. */}}
{{- define "hypercache.checksum" -}}
{{- $pods := list (include "hypercache.pod" (list . "coordinator")) (include "hypercache.pod" (list . "storage-node")) }}
{{- list .Chart.Version .Values $pods ((.Files.Glob "files/*").AsConfig) | toJson | sha256sum }}
{{- end }}

{{/* No ordinal reaches this partition, so Kubernetes leaves the update to files/updater.mjs. It rejects a change of an
     existing StatefulSet to OnDelete by server-side apply. */}}
{{- define "hypercache.updateStrategy" -}}
updateStrategy:
  type: RollingUpdate
  rollingUpdate: { partition: {{ if include "hypercache.hasUpdater" . }}10000{{ else }}0{{ end }} }
{{- end }}

{{/* Takes (list $ role). An existing StatefulSet keeps its size, because Kubernetes would reject the upgrade. */}}
{{- define "hypercache.volumeSize" -}}
{{- with (lookup "apps/v1" "StatefulSet" (first .).Release.Namespace (include "hypercache.roleName" .)).spec }}
{{- (first .volumeClaimTemplates).spec.resources.requests.storage }}
{{- else }}
{{- (include "hypercache.ownValues" . | fromJson).persistence.size }}
{{- end }}
{{- end }}
