{{- range $component := list "coordinator" "storage-node" }}
{{- $this := list $ $component }}
{{- $role := get $.Values (trimSuffix "-node" $component) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "hypercache.roleName" $this }}
  labels:
    {{- include "hypercache.labels" $this | nindent 4 }}
  annotations: { hypercache/checksum: {{ include "hypercache.checksum" $ | quote }} }
spec:
  serviceName: {{ include "hypercache.roleName" $this }}
  replicas: {{ $role.replicas }}
  # A pod becomes ready only together with others, so all must start at once.
  podManagementPolicy: Parallel
  {{- include "hypercache.updateStrategy" $ | nindent 2 }}
  minReadySeconds: {{ dig "minReadySeconds" 5 $role }}
  # If a pod is removed without a drain, scaling up again brings its data back.
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector:
    matchLabels:
      {{- include "hypercache.selector" $this | nindent 6 }}
  template:
    {{- include "hypercache.pod" $this | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $role.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ include "hypercache.volumeSize" $this }} }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "hypercache.roleName" $this }}
  labels:
    {{- include "hypercache.labels" $this | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "hypercache.selector" $this | nindent 4 }}
  ports:
    - { name: admin, port: 6380, targetPort: admin }
    {{- if include "hypercache.hasClusterPort" $this }}
    - { name: resp, port: 6379, targetPort: resp }
    {{- end }}
{{- end }}
