/** The sections of the manual that findings refer to. */

export interface Runbook {
  /** The heading of the section. */
  readonly name: string;
  readonly path: string;
}

function section(page: string, name: string, folder = 'operations'): Runbook {
  return { name, path: `docs/${folder}/${page}.md#${name.toLowerCase().replaceAll(' ', '-')}` };
}

export const RUNBOOKS = {
  lostNode: section('runbooks', 'A storage node is lost'),
  storageNodes: section('runbooks', 'Storage nodes'),
  lostMajority: section('runbooks', 'Most storage nodes are gone'),
  fullStop: section('upgrades', 'Upgrade after a full stop'),
  lostCoordinators: section('runbooks', 'Coordinators'),
  incompleteReplicas: section('runbooks', 'Replicas are incomplete'),
  busyNode: section('runbooks', 'A node is busy'),
  natsOutage: section('runbooks', 'NATS is down'),
  slowNats: section('runbooks', 'NATS is slow'),
  fullDisk: section('runbooks', 'A disk is full'),
  killedImport: section('runbooks', 'An import has not finished'),
  upgrade: section('runbooks', 'Rolling upgrade'),
  unreachable: section('runbooks', 'HyperCacheServiceUnreachable'),
  underReplicated: section('runbooks', 'HyperCacheUnderReplicated'),
  replicationLag: section('runbooks', 'HyperCacheReplicationLag'),
  slowNode: section('runbooks', 'HyperCacheNodeSlow'),
  sickNode: section('runbooks', 'HyperCacheNodeSick'),
  overdueSync: section('runbooks', 'HyperCacheSyncOverdue'),
  checkpoints: section('runbooks', 'HyperCacheCheckpointsFailing'),
  keysNotTogether: section('runbooks', 'HyperCacheKeysNotTogether'),
  clockSkew: section('runbooks', 'HyperCacheClockSkew'),
  nodeMemory: section('runbooks', 'HyperCacheNodeMemoryFull'),
  storeMemory: section('runbooks', 'HyperCacheMemoryFull'),
  timeouts: section('runbooks', 'HyperCacheTimeouts'),
  archive: section('runbooks', 'HyperCacheArchiveBehind'),
  archiveCleanup: section('runbooks', 'HyperCacheArchiveCleanupFailing'),
  archiveLoss: section('runbooks', 'HyperCacheArchiveHoldsLoss'),
  rdbFile: section('migration', 'Backup scripts', 'guides'),
  historyShort: section('runbooks', 'HyperCacheHistoryShort'),
  historyNearLimit: section('runbooks', 'HyperCacheHistoryNearLimit'),
  historyDamaged: section('runbooks', 'HyperCacheHistoryDamaged'),
  historyDisk: section('runbooks', 'HyperCacheHistoryDiskFailing'),
  durability: section('durability', 'What survives'),
  failover: section('consistency', 'Failover', 'guides'),
  levels: section('consistency', 'Levels', 'guides'),
  policies: section('stores', 'Policies', 'guides'),
  lostCoordinatorFolders: section('durability', 'Lost coordinator folders'),
  historyRetention: section('history', 'Retention', 'guides'),
  users: section('security', 'Users'),
  rules: section('security', 'Rules'),
  natsLogin: section('security', 'NATS'),
  tls: section('security', 'TLS'),
} as const;
