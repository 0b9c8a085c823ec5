{{- /* Constraints between values, which the schema cannot express. */}}
{{- $nats := .Values.nats }}
{{- if not .Values.image.repository }}
{{- fail "set image.repository: the images are not published, so push them with scripts/deploy.sh images" }}
{{- end }}
{{- /* Kubernetes cannot create the pods of a StatefulSet whose name exceeds 52 characters. */}}
{{- if gt (len (include "hypercache.roleName" (list . "coordinator"))) 52 }}
{{- fail "the release name is too long: use at most 29 characters" }}
{{- end }}
{{- if and .Values.cluster.durable (lt (int .Values.storage.replicas) 3) }}
{{- fail "storage.replicas must be at least 3 with cluster.durable" }}
{{- end }}
{{- if lt (int .Values.storage.replicas) (int .Values.cluster.replicationFactor) }}
{{- fail "storage.replicas must be at least cluster.replicationFactor" }}
{{- end }}
{{- if gt (int .Values.gateway.autoscaling.minReplicas) (int .Values.gateway.autoscaling.maxReplicas) }}
{{- fail "gateway.autoscaling.minReplicas must not exceed maxReplicas" }}
{{- end }}
{{- if and .Values.tls.clientAuth (not (and .Values.tls.existingSecret .Values.tls.caKey)) }}
{{- fail "tls.clientAuth needs tls.existingSecret and tls.caKey" }}
{{- end }}
{{- if and $nats.tls.existingSecret (not $nats.tls.enabled) }}
{{- fail "nats.tls.existingSecret needs nats.tls.enabled" }}
{{- end }}
{{- if $nats.externalServers }}
{{- if and (ne $nats.auth "none") (not $nats.existingSecret) }}
{{- fail "an external NATS needs nats.existingSecret, or nats.auth: none" }}
{{- end }}
{{- else if ne $nats.auth "users" }}
{{- fail "the bundled NATS needs nats.auth: users" }}
{{- else if and $nats.tls.enabled (not $nats.tls.existingSecret) }}
{{- fail "TLS for the bundled NATS needs nats.tls.existingSecret" }}
{{- end }}
{{- range $role, $digest := .Values.image.digest }}
{{- if and $digest (get $.Values $role).imageTag }}
{{- fail (printf "%s.imageTag has no effect with image.digest.%s: change or remove the digest" $role $role) }}
{{- end }}
{{- end }}
{{- if and .Values.gateway.service.loadBalancerSourceRanges (ne .Values.gateway.service.type "LoadBalancer") }}
{{- fail "gateway.service.loadBalancerSourceRanges needs gateway.service.type: LoadBalancer" }}
{{- end }}
{{- if eq (include "hypercache.serviceAccount" .) (include "hypercache.roleName" (list . "updater")) }}
{{- fail "serviceAccount.name must not be the updater's account, which may delete pods" }}
{{- end }}
