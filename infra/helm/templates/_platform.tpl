{{/* Merges the chart's defaults, the values for all pods and those of one component, in that order. Each template takes
     (list $ component). Any of these values can be missing after `helm upgrade --reuse-values`. */}}

{{/* The component's own section of the values, as JSON. */}}
{{- define "hypercache.ownValues" -}}
{{ get (first .).Values (last . | trimSuffix "-node" | replace "scale-down" "scaleDown") | default dict | toJson }}
{{- end }}

{{- define "hypercache.podLabels" -}}
{{- $labels := dict }}
{{- range list (first .).Values (include "hypercache.ownValues" . | fromJson) }}
{{- range $name, $value := .podLabels }}{{ $_ := set $labels $name $value }}{{ end }}
{{- end }}
{{- merge (include "hypercache.selector" . | fromYaml) $labels | toYaml }}
{{- end }}

{{/* 1000 is the images' user `node`. An empty text removes a field, because Helm does not always pass a null on. */}}
{{- define "hypercache.podSecurityContext" -}}
{{- $context := dict "runAsNonRoot" true "runAsUser" 1000 "runAsGroup" 1000 "fsGroup" 1000 "fsGroupChangePolicy" "OnRootMismatch" }}
{{- $_ := set $context "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- range list (first .).Values (include "hypercache.ownValues" . | fromJson) }}
{{- range $name, $value := .podSecurityContext }}
{{- if has (toJson $value) (list "null" `""`) }}{{ $_ := unset $context $name }}{{ else }}{{ $_ := set $context $name $value }}{{ end }}
{{- end }}
{{- end }}
{{- toJson $context }}
{{- end }}

{{/* Lists of terms are joined. A component's required node affinity replaces the common one, because its terms are alternatives. */}}
{{- define "hypercache.affinity" -}}
{{- $affinity := include "hypercache.defaultAffinity" . | fromYaml }}
{{- range list (first .).Values (include "hypercache.ownValues" . | fromJson) }}
{{- range $kind, $rules := .affinity }}
{{- $merged := get $affinity $kind | default dict }}
{{- range $name, $rule := $rules }}
{{- if kindIs "slice" $rule }}{{ $rule = concat (get $merged $name | default list) $rule }}{{ end }}
{{- $_ := set $merged $name $rule }}
{{- end }}
{{- $_ := set $affinity $kind $merged }}
{{- end }}
{{- end }}
{{- with $affinity }}{{ toJson . }}{{ end }}
{{- end }}

{{/* Empty for the namespace's default account. */}}
{{- define "hypercache.podAccount" -}}
{{- $ := first . }}
{{- $account := include "hypercache.serviceAccount" $ }}
{{- if eq (last .) "updater" }}
{{- include "hypercache.roleName" . }}
{{- else if and (eq (last .) "scale-down") ($.Values.serviceAccount).create }}
{{- /* The hook runs before the upgrade that creates the account. */}}
{{- if lookup "v1" "ServiceAccount" $.Release.Namespace $account }}{{ $account }}{{ end }}
{{- else }}
{{- $account }}
{{- end }}
{{- end }}

{{/* The fields that the spec of every pod has. */}}
{{- define "hypercache.podFields" -}}
{{- $ := first . -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ include "hypercache.podSecurityContext" . }}
{{- with include "hypercache.podAccount" . }}
serviceAccountName: {{ quote . }}
{{- /* Kubernetes restores a removed name from this deprecated alias, so Helm must own and remove both. */}}
serviceAccount: {{ quote . }}
{{- end }}
{{- with (include "hypercache.ownValues" . | fromJson).priorityClassName | default $.Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with include "hypercache.affinity" . }}
affinity: {{ . }}
{{- end }}
{{- with $.Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Takes (list $ key component), and returns the items of extraVolumes or extraVolumeMounts. */}}
{{- define "hypercache.extra" -}}
{{- $key := index . 1 }}
{{- $own := include "hypercache.ownValues" . | fromJson }}
{{- with concat (get (first .).Values $key | default list) (get $own $key | default list) }}{{ toYaml . }}{{ end }}
{{- end }}
