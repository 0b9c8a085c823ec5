{{/* The parts that pods share. Unless noted, each template takes (list $ role). */}}

{{- define "hypercache.containerSecurity" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* Keeps the pods of a role apart. Empty for jobs and the updater. */}}
{{- define "hypercache.defaultAffinity" -}}
{{- if has (last .) (list "coordinator" "storage-node" "gateway" "nats") }}
{{- $selector := dict "matchLabels" (include "hypercache.selector" . | fromYaml) }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector -}}
podAntiAffinity:
  {{- /* Gateways hold no data, and a strict rule would block autoscaling and rolling updates. */}}
  {{- if and (eq (first .).Values.antiAffinity "required") (ne (last .) "gateway") }}
  requiredDuringSchedulingIgnoredDuringExecution:
    {{- list $term | toYaml | nindent 4 }}
  {{- else }}
  preferredDuringSchedulingIgnoredDuringExecution:
    {{- list (dict "weight" 100 "podAffinityTerm" $term) | toYaml | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "hypercache.placement" -}}
{{- $ := first . }}
{{- $role := get $.Values (last . | trimSuffix "-node") }}
{{- $selector := dict "matchLabels" (include "hypercache.selector" . | fromYaml) -}}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: {{ $.Values.zoneSpread }}
    labelSelector:
      {{- toYaml $selector | nindent 6 }}
nodeSelector: {{ toJson $role.nodeSelector }}
tolerations: {{ toJson $role.tolerations }}
{{- end }}

{{/* Not empty for a storage node that serves clients. */}}
{{- define "hypercache.hasClusterPort" -}}
{{- if and (eq (last .) "storage-node") (first .).Values.storage.clusterPort }}true{{ end }}
{{- end }}

{{/* The variables with plain values. No value depends on the number of storage nodes, so scaling restarts no pod. */}}
{{- define "hypercache.chartSettings" -}}
{{- $ := first . }}
{{- $role := last . }}
{{- $nats := $.Values.nats -}}
HC_CLUSTER: {{ quote $.Values.cluster.name }}
HC_REPLICATION_FACTOR: {{ $.Values.cluster.replicationFactor }}
{{- with $.Values.cluster.consistency }}
HC_CONSISTENCY: {{ quote . }}
{{- end }}
{{- with $.Values.cluster.policy }}
HC_POLICY: {{ quote . }}
{{- end }}
{{- if $.Values.cluster.durable }}
HC_DURABLE: "true"
{{- end }}
{{- with $.Values.cluster.history }}
HC_HISTORY: {{ kindIs "string" . | ternary . (int64 .) | quote }}
{{- end }}
NATS_URL: {{ include "hypercache.natsUrl" $ | quote }}
HC_NATS_STARTUP_TIMEOUT_MS: 120000
{{- if eq $nats.auth "users" }}
HC_NATS_USER: {{ $role }}
{{- else if eq $nats.auth "creds" }}
HC_NATS_CREDS_FILE: /etc/hypercache/nats-creds/nats.creds
{{- end }}
{{- if $nats.tls.enabled }}
HC_NATS_TLS_ENABLED: true
{{- if $nats.tls.existingSecret }}
HC_NATS_TLS_CA_FILE: /etc/hypercache/nats-tls/ca.crt
{{- end }}
{{- end }}
{{- if eq $role "coordinator" }}
HC_CLUSTER_COORDINATORS: {{ include "hypercache.podNames" . }}
HC_CLUSTER_FORMATION_DELAY_MS: 10000
{{- if kindIs "slice" $.Values.cluster.together }}
HC_TOGETHER: {{ toJson $.Values.cluster.together | quote }}
{{- end }}
{{- with $.Values.cluster.maxHistory }}
HC_MAX_HISTORY: {{ quote . }}
{{- end }}
{{- else if eq $role "storage-node" }}
HC_DRAIN_TIMEOUT_MS: {{ mul $.Values.storage.drainTimeoutSeconds 1000 }}
{{- end }}
{{- if include "hypercache.hasClusterPort" . }}
HC_CLUSTER_PORT: 6379
{{- if eq $nats.auth "users" }}
HC_NATS_GATEWAY_USER: gateway
{{- end }}
{{- end }}
{{- if and $.Values.tls.existingSecret (or (eq $role "gateway") (include "hypercache.hasClusterPort" .)) }}
{{- range list "RESP" "REST" }}
HC_TLS_{{ . }}_CERT_FILE: /etc/hypercache/tls/tls.crt
HC_TLS_{{ . }}_KEY_FILE: /etc/hypercache/tls/tls.key
{{- if $.Values.tls.clientAuth }}
HC_TLS_{{ . }}_CA_FILE: /etc/hypercache/tls/{{ $.Values.tls.caKey }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "hypercache.env" -}}
{{- $ := first . }}
{{- $role := get $.Values (last . | trimSuffix "-node") }}
{{- $settings := include "hypercache.chartSettings" . | fromYaml }}
{{- range $overrides := list $.Values.settings $role.settings }}
{{- range $name, $value := $overrides }}{{ $_ := set $settings $name $value }}{{ end }}
{{- end -}}
- name: HC_NODE_ID
  valueFrom: { fieldRef: { fieldPath: metadata.name } }
{{- if not (hasKey $settings "HC_ADVERTISE_HOST") }}
- name: HC_ADVERTISE_HOST
  valueFrom: { fieldRef: { fieldPath: status.podIP } }
{{- end }}
{{- if not (hasKey $settings "HC_ZONE") }}
- name: HC_ZONE
  valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
{{- end }}
{{- if eq $.Values.nats.auth "users" }}
- name: HC_NATS_PASSWORD
  valueFrom: { secretKeyRef: { name: {{ include "hypercache.natsSecret" $ | quote }}, key: {{ last . }} } }
{{- end }}
{{- if and (eq $.Values.nats.auth "users") (include "hypercache.hasClusterPort" .) }}
- name: HC_NATS_GATEWAY_PASSWORD
  valueFrom: { secretKeyRef: { name: {{ include "hypercache.natsSecret" $ | quote }}, key: gateway } }
{{- end }}
{{- if and $.Values.auth.enabled (or (eq (last .) "gateway") (include "hypercache.hasClusterPort" .)) }}
- name: HC_PASSWORD
  valueFrom: { secretKeyRef: { name: {{ include "hypercache.authSecret" $ | quote }}, key: password } }
{{- end }}
{{- if and ($.Values.sentinel).masterNames (eq (last .) "gateway") }}
{{- $_ := set $settings "HC_SENTINEL_MASTER_NAMES" (join "," $.Values.sentinel.masterNames) }}
{{- with $.Values.sentinel.existingSecret }}
- name: HC_SENTINEL_PASSWORD
  valueFrom: { secretKeyRef: { name: {{ quote . }}, key: password } }
{{- end }}
{{- end }}
{{- range $name, $value := $settings }}
- name: {{ $name }}
  value: {{ ternary $value (toJson $value) (kindIs "string" $value) | quote }}
{{- end }}
{{- with $role.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The secrets that a role reads as files, by their folder under /etc/hypercache. */}}
{{- define "hypercache.secretVolumes" -}}
{{- $values := (first .).Values }}
{{- if and $values.tls.existingSecret (or (eq (last .) "gateway") (include "hypercache.hasClusterPort" .)) }}
tls: { secretName: {{ quote $values.tls.existingSecret }} }
{{- end }}
{{- if and $values.nats.tls.enabled $values.nats.tls.existingSecret }}
nats-tls: { secretName: {{ quote $values.nats.tls.existingSecret }}, items: [{ key: ca.crt, path: ca.crt }] }
{{- end }}
{{- if eq $values.nats.auth "creds" }}
nats-creds: { secretName: {{ quote $values.nats.existingSecret }} }
{{- end }}
{{- end }}

{{/* The pod template of a coordinator, a storage node or a gateway. */}}
{{- define "hypercache.pod" -}}
{{- $ := first . }}
{{- $role := get $.Values (last . | trimSuffix "-node") }}
{{- $isGateway := eq (last .) "gateway" }}
{{- $secrets := include "hypercache.secretVolumes" . | fromYaml -}}
metadata:
  labels:
    {{- include "hypercache.podLabels" . | nindent 4 }}
  annotations: {{ toJson $role.podAnnotations }}
spec:
  {{- include "hypercache.podFields" . | nindent 2 }}
  {{- include "hypercache.placement" . | nindent 2 }}
  terminationGracePeriodSeconds: {{ add 30 ($role.drainTimeoutSeconds | default 0) }}
  containers:
    - name: {{ last . }}
      image: {{ include "hypercache.image" . }}
      imagePullPolicy: {{ $.Values.image.pullPolicy }}
      {{- include "hypercache.containerSecurity" $ | nindent 6 }}
      env:
        {{- include "hypercache.env" . | nindent 8 }}
      ports:
        - { name: admin, containerPort: 6380 }
        {{- if include "hypercache.hasClusterPort" . }}
        - { name: resp, containerPort: 6379 }
        {{- end }}
        {{- if $isGateway }}
        - { name: resp, containerPort: 6379 }
        - { name: rest, containerPort: 8080 }
        {{- if ($.Values.sentinel).masterNames }}
        - { name: sentinel, containerPort: 26379 }
        {{- end }}
        {{- end }}
      startupProbe:
        httpGet: { path: /healthz, port: admin }
        periodSeconds: 2
        timeoutSeconds: 2
        failureThreshold: 300
      {{- /* A busy process does not reply, so the threshold outlasts cluster.max_busy_ms by three periods. */}}
      {{- $maxBusyMs := int64 (coalesce (get $role.settings "HC_CLUSTER_MAX_BUSY_MS") (get $.Values.settings "HC_CLUSTER_MAX_BUSY_MS") 30000) }}
      livenessProbe:
        httpGet: { path: /healthz, port: admin }
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: {{ max 6 (add 3 (div (add $maxBusyMs 9999) 10000)) }}
      {{- if $isGateway }}
      {{- /* The threshold outlasts a busy gateway. */}}
      readinessProbe:
        httpGet: { path: "/readyz?check=serving", port: admin }
        periodSeconds: 5
        timeoutSeconds: 3
        failureThreshold: 6
      {{- /* Keeps serving until the Service has stopped sending new connections. */}}
      lifecycle:
        preStop:
          exec: { command: [sleep, "5"] }
      {{- else }}
      {{- /* No traffic depends on this probe. It decides whether another pod of the role may be stopped. */}}
      readinessProbe:
        httpGet: { path: "/readyz?check=caught-up", port: admin }
        periodSeconds: 2
        timeoutSeconds: 2
        successThreshold: 2
        failureThreshold: 2
      {{- end }}
      resources: {{ toJson $role.resources }}
      volumeMounts:
        - { name: data, mountPath: /data }
        - { name: tmp, mountPath: /tmp }
        {{- range $name, $_ := $secrets }}
        - { name: {{ $name }}, mountPath: /etc/hypercache/{{ $name }}, readOnly: true }
        {{- end }}
        {{- include "hypercache.extra" (list $ "extraVolumeMounts" (last .)) | nindent 8 }}
  volumes:
    - { name: tmp, emptyDir: {} }
    {{- if $isGateway }}
    - { name: data, emptyDir: {} }
    {{- end }}
    {{- range $name, $secret := $secrets }}
    - { name: {{ $name }}, secret: {{ toJson $secret }} }
    {{- end }}
    {{- include "hypercache.extra" (list $ "extraVolumes" (last .)) | nindent 4 }}
{{- end }}

{{/* Takes $. The flags with which `hypercache backup` reaches the gateways. */}}
{{- define "hypercache.backupArgs" -}}
{{- $name := include "hypercache.name" . }}
{{- $tls := .Values.tls -}}
- --gateways={{ $name }}-gateway.{{ .Release.Namespace }}.svc:6379
{{- if $tls.existingSecret }}
- --sni={{ $tls.serverName | default (printf "%s.%s.svc" $name .Release.Namespace) }}
{{- with $tls.caKey }}
- --cacert=/etc/hypercache/tls/{{ . }}
{{- end }}
{{- if $tls.clientAuth }}
- --cert=/etc/hypercache/tls/tls.crt
- --key=/etc/hypercache/tls/tls.key
{{- end }}
{{- end }}
{{- end }}
