import { inWordsOf, type StoreFieldWords } from '#libs/control/cluster';

/** The STORE CREATE and STORE ALTER option for each field of a store definition. */
const OPTION_WORDS: StoreFieldWords = {
  type: 'TYPE',
  policy: 'POLICY',
  memoryLimitBytes: 'MAXMEMORY',
  evictionScope: 'SCOPE',
  defaultTtlMs: 'TTL',
  idleTtlMs: 'IDLE',
  maxTtlMs: 'MAXTTL',
  ttlPrefixes: 'TTLPREFIX',
  'timestamps true': 'TIMESTAMPS yes',
  'durable true': 'DURABLE yes',
  together: 'TOGETHER',
  replicas: 'REPLICAS',
  changes: 'CHANGES',
  engine: 'ENGINE',
  maxDiskBytes: 'MAXDISK',
  historyMs: 'HISTORY',
  maxHistoryBytes: 'MAXHISTORY',
  consistency: 'CONSISTENCY',
  failover: 'FAILOVER',
  conflicts: 'CONFLICTS',
  replicaStalenessMs: 'REPLICA-STALENESS-MS',
  'filter.enabled true': 'FILTER ON',
  'filter.falsePositiveRate': 'FILTER',
  'filter.nearStalenessMs': 'NEAR-FILTER-STALENESS-MS',
};

/** Rewrites a validation error to use the option names of STORE CREATE and STORE ALTER. */
export function inOptionWords(reason: string): string {
  return inWordsOf(OPTION_WORDS, reason);
}
