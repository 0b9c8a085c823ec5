{{/* The prefix of all names. */}}
{{- define "hypercache.name" -}}
{{- ternary .Release.Name (printf "%s-hypercache" .Release.Name) (contains "hypercache" .Release.Name) -}}
{{- end }}

{{/* Templates that describe one role take (list $ role). */}}
{{- define "hypercache.roleName" -}}
{{ include "hypercache.name" (first .) }}-{{ last . | trimSuffix "-node" }}
{{- end }}

{{- define "hypercache.selector" -}}
app.kubernetes.io/name: hypercache
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "hypercache.labels" -}}
{{ include "hypercache.selector" . }}
app.kubernetes.io/managed-by: {{ (first .).Release.Service }}
helm.sh/chart: hypercache-{{ (first .).Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "hypercache.image" -}}
{{- $ := first . }}
{{- $tag := (get $.Values (last . | trimSuffix "-node")).imageTag | default $.Values.image.tag | default $.Chart.AppVersion }}
{{- $digest := get ($.Values.image.digest | default dict) (last . | trimSuffix "-node") }}
{{- printf "%s/%s%s" $.Values.image.repository (last .) (empty $digest | ternary (print ":" $tag) (print "@" $digest)) | quote }}
{{- end }}

{{/* Takes $. Empty for the namespace's default account. */}}
{{- define "hypercache.serviceAccount" -}}
{{- with .Values.serviceAccount }}{{ .name | default (empty .create | ternary "" (include "hypercache.name" $)) }}{{ end }}
{{- end }}

{{/* The names of a StatefulSet's pods, which are also their node IDs, separated by commas. */}}
{{- define "hypercache.podNames" -}}
{{- $name := include "hypercache.roleName" . }}
{{- range $index := until (int (get (first .).Values (last . | trimSuffix "-node")).replicas) }}
{{- if $index }},{{ end }}{{ $name }}-{{ $index }}
{{- end }}
{{- end }}

{{- define "hypercache.authSecret" -}}
{{ .Values.auth.existingSecret | default (printf "%s-auth" (include "hypercache.name" .)) }}
{{- end }}

{{- define "hypercache.natsSecret" -}}
{{ .Values.nats.existingSecret | default (printf "%s-nats" (include "hypercache.name" .)) }}
{{- end }}

{{/* The DNS names of the bundled NATS servers, separated by commas. */}}
{{- define "hypercache.natsHosts" -}}
{{- $service := include "hypercache.roleName" (list . "nats") }}
{{- range $index := until (int .Values.nats.replicas) }}
{{- if $index }},{{ end }}{{ $service }}-{{ $index }}.{{ $service }}.{{ $.Release.Namespace }}.svc
{{- end }}
{{- end }}

{{- define "hypercache.natsUrl" -}}
{{- if .Values.nats.externalServers }}
{{- join "," .Values.nats.externalServers }}
{{- else -}}
nats://{{ include "hypercache.natsHosts" . | replace "," ":4222,nats://" }}:4222
{{- end }}
{{- end }}
