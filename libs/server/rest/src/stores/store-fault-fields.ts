/**
 * Converts refusals of store definitions to the field names of request bodies, with one element in `errors` per error.
 */
import { inWordsOf, type StoreFieldWords } from '#libs/control/cluster';
import { failure, problem, ProblemException, type FieldFault } from '../problems/problem.js';

const WORDS: StoreFieldWords = {
  memoryLimitBytes: 'memory_limit_bytes',
  evictionScope: 'eviction_scope',
  defaultTtlMs: 'default_ttl_ms',
  idleTtlMs: 'idle_ttl_ms',
  maxTtlMs: 'max_ttl_ms',
  ttlPrefixes: 'ttl_prefixes',
  maxDiskBytes: 'max_disk_bytes',
  historyMs: 'history_ms',
  maxHistoryBytes: 'max_history_bytes',
  replicaStalenessMs: 'replica_staleness_ms',
  'filter.falsePositiveRate': 'filter.false_positive_rate',
  'filter.nearStalenessMs': 'filter.near_staleness_ms',
};
const OWN = [
  'name',
  'type',
  'policy',
  'replicas',
  'engine',
  'together',
  'consistency',
  'failover',
  'conflicts',
  'timestamps',
  'durable',
  'filter.enabled',
];
const FIELDS = [...OWN, ...Object.values(WORDS)];
const BETWEEN = new RegExp(`; (?=(?:${FIELDS.join('|')})[ :])`);

/** Returns the 400 for a refusal such as `memoryLimitBytes 5: use …; idleTtlMs 7: …`. */
export function refusedDefinition(reason: string): ProblemException {
  const detail = inWordsOf(WORDS, reason);
  const faults = detail.split(BETWEEN).flatMap(faultOf);
  return faults.length === 0
    ? failure('INVALID_REQUEST', detail)
    : new ProblemException(problem('INVALID_REQUEST', detail, faults));
}

/** Parses one error, such as `memory_limit_bytes 5: use …`. */
function faultOf(text: string): readonly FieldFault[] {
  const found = /^([a-z_.]+)(?: ("(?:[^"\\]|\\.)*"(?: \S+)?|\S+))?: (use )?(.*)$/s.exec(text);
  if (found === null || !FIELDS.includes(found[1])) return [];
  const [, field, value = '', use, rest] = found;
  return [{ field, value, ...(use === undefined ? { reason: rest } : { allowed: rest }) }];
}
