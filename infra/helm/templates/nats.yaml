{{- if not .Values.nats.externalServers }}
{{- $this := list . "nats" }}
{{- $name := include "hypercache.roleName" $this }}
{{- $nats := .Values.nats }}
{{- $files := dict "server.conf" (tpl (.Files.Get "files/server.conf") .) }}
{{- range list "nats.conf" "nats-users.conf" }}{{ $_ := set $files . ($.Files.Get (print "files/" .)) }}{{ end }}
{{- $routes := list }}
{{- range include "hypercache.natsHosts" . | splitList "," }}
{{- $routes = append $routes (printf "nats://route:$(ROUTE_NATS_PASSWORD)@%s:6222" .) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels:
    {{- include "hypercache.labels" $this | nindent 4 }}
data:
  {{- toYaml $files | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "hypercache.labels" $this | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "hypercache.selector" $this | nindent 4 }}
  ports:
    - { name: client, port: 4222, targetPort: client }
    - { name: route, port: 6222, targetPort: route }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "hypercache.labels" $this | nindent 4 }}
  annotations: { hypercache/checksum: {{ include "hypercache.checksum" . | quote }} }
spec:
  serviceName: {{ $name }}
  replicas: {{ $nats.replicas }}
  podManagementPolicy: Parallel
  {{- include "hypercache.updateStrategy" . | nindent 2 }}
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- include "hypercache.selector" $this | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "hypercache.podLabels" $this | nindent 8 }}
      annotations: {{ merge (dict "checksum/config" (toJson $files | sha256sum)) $nats.podAnnotations | toJson }}
    spec:
      {{- include "hypercache.podFields" $this | nindent 6 }}
      {{- include "hypercache.placement" $this | nindent 6 }}
      terminationGracePeriodSeconds: 60
      containers:
        - name: nats
          image: {{ quote $nats.image }}
          {{- include "hypercache.containerSecurity" . | nindent 10 }}
          command: [nats-server, --config, /etc/nats-config/server.conf]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            {{- range list "gateway" "storage-node" "coordinator" "operator" "route" }}
            - name: {{ upper . | replace "-" "_" }}_NATS_PASSWORD
              valueFrom: { secretKeyRef: { name: {{ include "hypercache.natsSecret" $ | quote }}, key: {{ . }} } }
            {{- end }}
            - { name: NATS_ROUTES, value: {{ toJson $routes | quote }} }
            - { name: GOGC, value: "800" }
            - { name: GODEBUG, value: "madvdontneed=0" }
            - { name: GOMEMLIMIT, value: {{ $nats.goMemoryLimit }} }
          ports:
            - { name: client, containerPort: 4222 }
            - { name: route, containerPort: 6222 }
            - { name: monitor, containerPort: 8222 }
          readinessProbe:
            httpGet: { path: /healthz, port: monitor }
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet: { path: /healthz, port: monitor }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Lame duck mode moves the services to other servers without failed requests, and then exits.
          lifecycle:
            preStop:
              exec: { command: [sh, -c, "kill -USR2 1; sleep 45"] }
          resources: {{ toJson $nats.resources }}
          volumeMounts:
            - { name: config, mountPath: /etc/nats-config, readOnly: true }
            {{- if $nats.tls.enabled }}
            - { name: tls, mountPath: /etc/nats-tls, readOnly: true }
            {{- end }}
            {{- include "hypercache.extra" (list . "extraVolumeMounts" "nats") | nindent 12 }}
      volumes:
        - { name: config, configMap: { name: {{ $name }} } }
        {{- if $nats.tls.enabled }}
        - { name: tls, secret: { secretName: {{ quote $nats.tls.existingSecret }} } }
        {{- end }}
        {{- include "hypercache.extra" (list . "extraVolumes" "nats") | nindent 8 }}
{{- end }}
