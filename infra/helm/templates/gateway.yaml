{{- $this := list . "gateway" }}
{{- $name := include "hypercache.roleName" $this }}
{{- $gateway := .Values.gateway }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels:
    {{- include "hypercache.labels" $this | nindent 4 }}
spec:
  {{- if not $gateway.autoscaling.enabled }}
  replicas: {{ $gateway.replicas }}
  {{- end }}
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  selector:
    matchLabels:
      {{- include "hypercache.selector" $this | nindent 6 }}
  template:
    {{- include "hypercache.pod" $this | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "hypercache.name" . }}
  labels:
    {{- include "hypercache.labels" $this | nindent 4 }}
  annotations: {{ toJson $gateway.service.annotations }}
spec:
  type: {{ $gateway.service.type }}
  {{- with $gateway.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    {{- include "hypercache.selector" $this | nindent 4 }}
  ports:
    - { name: resp, port: 6379, targetPort: resp }
    - { name: rest, port: 8080, targetPort: rest }
    {{- if (.Values.sentinel).masterNames }}
    - { name: sentinel, port: 26379, targetPort: sentinel }
    {{- end }}
---
# Includes gateways that are not ready, so that operators, the scale-down job and Prometheus can reach a degraded cluster.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "hypercache.labels" $this | nindent 4 }}
spec:
  publishNotReadyAddresses: true
  selector:
    {{- include "hypercache.selector" $this | nindent 4 }}
  ports:
    - { name: resp, port: 6379, targetPort: resp }
    - { name: rest, port: 8080, targetPort: rest }
    - { name: admin, port: 6380, targetPort: admin }
{{- if $gateway.autoscaling.enabled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ $name }}
  labels:
    {{- include "hypercache.labels" $this | nindent 4 }}
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: {{ $name }} }
  minReplicas: {{ $gateway.autoscaling.minReplicas }}
  maxReplicas: {{ $gateway.autoscaling.maxReplicas }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: { type: Utilization, averageUtilization: {{ $gateway.autoscaling.targetCpuPercent }} }
  # Removing a gateway closes its connections, so remove one at a time.
  behavior:
    scaleDown:
      policies:
        - { type: Pods, value: 1, periodSeconds: 120 }
{{- end }}
