{{- if .Values.scaleDown.enabled }}
{{- $name := include "hypercache.name" . }}
{{- $tls := .Values.tls }}
{{- $timeout := int .Values.scaleDown.timeoutSeconds }}
# Runs before Helm changes the StatefulSets, and drains the storage nodes that the new values leave out. If it fails, Helm
# changes nothing. A pod cannot do this when it stops, because SIGTERM looks the same for a restart and for a removal.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-scale-down
  labels:
    {{- include "hypercache.labels" (list . "scale-down") | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ add $timeout 120 }}
  template:
    metadata:
      labels:
        {{- include "hypercache.podLabels" (list . "scale-down") | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "hypercache.podFields" (list . "scale-down") | nindent 6 }}
      nodeSelector: {{ toJson .Values.gateway.nodeSelector }}
      tolerations: {{ toJson .Values.gateway.tolerations }}
      containers:
        - name: scale-down
          image: {{ include "hypercache.image" (list . "gateway") }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- include "hypercache.containerSecurity" . | nindent 10 }}
          command: [node, scale-down.mjs]
          args:
            - --url=http{{ if $tls.existingSecret }}s{{ end }}://{{ $name }}-gateway.{{ .Release.Namespace }}.svc:8080
            - --keep={{ include "hypercache.podNames" (list . "storage-node") }},{{ include "hypercache.podNames" (list . "coordinator") }}
            - --timeout={{ $timeout }}
            {{- if .Values.scaleDown.allowEviction }}
            - --allow-eviction
            {{- end }}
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
          {{- if .Values.auth.enabled }}
          env:
            - name: HC_PASSWORD
              # The secret does not exist yet in the upgrade that turns authentication on.
              valueFrom: { secretKeyRef: { name: {{ include "hypercache.authSecret" . | quote }}, key: password, optional: true } }
          {{- end }}
          resources:
            requests: { cpu: 50m, memory: 128Mi }
            limits: { memory: 256Mi }
      {{- if or $tls.existingSecret (include "hypercache.extra" (list . "extraVolumes" "scale-down")) }}
          volumeMounts:
            {{- if $tls.existingSecret }}
            - { name: tls, mountPath: /etc/hypercache/tls, readOnly: true }
            {{- end }}
            {{- include "hypercache.extra" (list . "extraVolumeMounts" "scale-down") | nindent 12 }}
      volumes:
        {{- if $tls.existingSecret }}
        - { name: tls, secret: { secretName: {{ quote $tls.existingSecret }} } }
        {{- end }}
        {{- include "hypercache.extra" (list . "extraVolumes" "scale-down") | nindent 8 }}
      {{- end }}
{{- end }}
