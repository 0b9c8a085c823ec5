// Chart values that a platform team would set, for all pods and for one role.
export const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
export const DATABASE_TERM = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'db' } } };

export const PLATFORM_VALUES = {
  image: { digest: { gateway: `sha256:${'a'.repeat(64)}` } },
  podLabels: { team: 'shop', tier: 'common' },
  priorityClassName: 'high',
  affinity: {
    nodeAffinity: { [REQUIRED]: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'cache', operator: 'Exists' }] }] } },
  },
  podSecurityContext: { runAsUser: 1_000_680_000, runAsGroup: 0, fsGroup: '' },
  serviceAccount: { create: true, annotations: { role: 'cache' } },
  extraVolumes: [{ name: 'scratch', emptyDir: {} }],
  extraVolumeMounts: [{ name: 'scratch', mountPath: '/scratch' }],
  storage: {
    podLabels: { tier: 'data' },
    priorityClassName: 'highest',
    affinity: { podAntiAffinity: { [REQUIRED]: [DATABASE_TERM] } },
    extraVolumes: [{ name: 'own', emptyDir: {} }],
  },
  gateway: { service: { type: 'LoadBalancer', loadBalancerSourceRanges: ['10.0.0.0/8'] } },
  backup: { enabled: true, existingClaim: 'backups' },
};
