{{- if include "hypercache.hasUpdater" . }}
{{- $this := list . "updater" }}
{{- $name := include "hypercache.roleName" $this }}
{{- $sets := list }}
{{- $pods := list }}
{{- range ternary (list "nats" "coordinator" "storage-node") (list "coordinator" "storage-node") (empty .Values.nats.externalServers) }}
{{- $sets = append $sets (include "hypercache.roleName" (list $ .)) }}
{{- $pods = concat $pods (include "hypercache.podNames" (list $ .) | splitList ",") }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels:
    {{- include "hypercache.labels" $this | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  labels:
    {{- include "hypercache.labels" $this | nindent 4 }}
rules:
  - { apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: {{ toJson $sets }} }
  - { apiGroups: [apps], resources: [statefulsets/status], verbs: [patch], resourceNames: {{ toJson $sets }} }
  - { apiGroups: [""], resources: [pods], verbs: [list] }
  - { apiGroups: [""], resources: [pods], verbs: [delete], resourceNames: {{ toJson $pods }} }
  - { apiGroups: [""], resources: [pods/eviction], verbs: [create], resourceNames: {{ toJson $pods }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "hypercache.labels" $this | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }} }
---
# The program comes with the chart, so that it runs in the image of any release.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels:
    {{- include "hypercache.labels" $this | nindent 4 }}
data:
  {{- (.Files.Glob "files/updater.mjs").AsConfig | nindent 2 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels:
    {{- include "hypercache.labels" $this | nindent 4 }}
spec:
  replicas: 1
  # No deadline: the pod is ready only when the update has finished. Its predecessor is idle meanwhile.
  progressDeadlineSeconds: 2147483647
  selector:
    matchLabels:
      {{- include "hypercache.selector" $this | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "hypercache.podLabels" $this | nindent 8 }}
      annotations: {{ toJson (dig "podAnnotations" dict (.Values.updater | default dict)) }}
    spec:
      {{- include "hypercache.podFields" $this | nindent 6 }}
      nodeSelector: {{ toJson .Values.coordinator.nodeSelector }}
      tolerations: {{ toJson .Values.coordinator.tolerations }}
      containers:
        - name: updater
          image: {{ include "hypercache.image" (list . "coordinator") }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- include "hypercache.containerSecurity" . | nindent 10 }}
          command: [node, /etc/hypercache/updater/updater.mjs]
          args:
            - --namespace={{ .Release.Namespace }}
            - --selector=app.kubernetes.io/name=hypercache,app.kubernetes.io/instance={{ .Release.Name }}
            - --checksum={{ include "hypercache.checksum" . }}
            - --credentials=/etc/hypercache/kubernetes
            - --port=6380
            {{- range $sets }}
            - {{ . }}
            {{- end }}
          ports:
            - { name: progress, containerPort: 6380 }
          readinessProbe:
            httpGet: { path: /, port: progress }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 1
          resources:
            requests: { cpu: 10m, memory: 64Mi }
            limits: { memory: 256Mi }
          volumeMounts:
            - { name: program, mountPath: /etc/hypercache/updater, readOnly: true }
            - { name: credentials, mountPath: /etc/hypercache/kubernetes, readOnly: true }
            {{- include "hypercache.extra" (list . "extraVolumeMounts" "updater") | nindent 12 }}
      volumes:
        - { name: program, configMap: { name: {{ $name }} } }
        - name: credentials
          projected:
            sources:
              - serviceAccountToken: { path: token }
              - configMap: { name: kube-root-ca.crt }
        {{- include "hypercache.extra" (list . "extraVolumes" "updater") | nindent 8 }}
{{- end }}
