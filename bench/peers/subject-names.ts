/** The servers that the suite compares, and how reports name them. */

export const UNREPLICATED = [
  'standalone',
  'cluster-nats',
  'cluster-direct',
  'valkey',
  'valkey-aof',
  'redis',
  'redis-aof',
  'memcached',
] as const;
/** Three storage nodes with three replicas, and a Valkey primary with two replicas. */
export const REPLICATED = ['cluster-3-nats', 'cluster-3-direct', 'cluster-3-gateways', 'valkey-3-aof'] as const;
export const SUBJECTS = [...UNREPLICATED, ...REPLICATED] as const;
export type SubjectName = (typeof SUBJECTS)[number];

export type Peer = 'valkey' | 'redis' | 'memcached';

/** By peer, and by the name of each other program that a run needs. */
export type Versions = Readonly<Record<string, string>>;

const ROWS: Readonly<Record<SubjectName, { readonly title: string; readonly peer?: Peer; readonly suffix?: string }>> =
  {
    standalone: { title: 'Standalone' },
    'cluster-nats': { title: 'Cluster, NATS' },
    'cluster-direct': { title: 'Cluster, direct carrier' },
    'cluster-3-nats': { title: 'Three replicas, NATS' },
    'cluster-3-direct': { title: 'Three replicas, direct carrier' },
    'cluster-3-gateways': { title: 'Three replicas, two gateways' },
    'valkey-3-aof': { title: 'Valkey', peer: 'valkey', suffix: ', two replicas, AOF' },
    valkey: { title: 'Valkey', peer: 'valkey' },
    'valkey-aof': { title: 'Valkey', peer: 'valkey', suffix: ', AOF' },
    redis: { title: 'Redis', peer: 'redis' },
    'redis-aof': { title: 'Redis', peer: 'redis', suffix: ', AOF' },
    memcached: { title: 'Memcached', peer: 'memcached' },
  };

/** Undefined for HyperCache's own subjects. */
export const peerOf = (subject: SubjectName): Peer | undefined => ROWS[subject].peer;

/** For example `Valkey 9.1, AOF`. The label leaves out the patch version. */
export function labelOf(subject: SubjectName, versions: Versions): string {
  const { title, peer, suffix = '' } = ROWS[subject];
  const version = peer === undefined ? undefined : versions[peer]?.split('.').slice(0, 2).join('.');
  return `${title}${version === undefined ? '' : ` ${version}`}${suffix}`;
}
