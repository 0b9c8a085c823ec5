/** Validates store definitions and describes each error in a sentence for the user. */
import { utf8Bytes } from '#libs/foundation/kernel';
import { CLUSTER_LIMITS } from '../limits.js';
import {
  DEFAULT_STORE_ID,
  DEFAULT_STORE_NAME,
  STORE_ENGINES,
  STORE_TYPES,
  type StoreDefinition,
} from './store-definition.js';
import { CONFLICT_POLICIES, CONSISTENCY_LEVELS, FAILOVER_MODES } from './store-consistency.js';
import { durableFaults } from './durable-stores.js';
import { STORE_LIMITS, STORE_NUMBERS, type StoreNumber } from './store-numbers.js';
import { togetherFaults } from './store-placement.js';
import { EVICTION_SCOPES, POLICY_NAMES } from './store-policies.js';

const NAME = /^[A-Za-z0-9_.-]{1,64}$/;
const NUMBER = /^-?[0-9]+$/;
// Control characters in a prefix would spoil logs and the replies that show it.
// oxlint-disable-next-line no-control-regex
const CONTROL = /[\u0000-\u001f\u007f]/;

/** Names that have a special meaning in commands, paths or JavaScript. */
const RESERVED = new Set([
  '.',
  '..',
  '__proto__',
  'constructor',
  'prototype',
  'all',
  'list',
  'info',
  'create',
  'alter',
  'drop',
  'help',
  'policies',
  'none',
  'null',
]);

/** Returns true if the text has the syntax of a store name, even if it is reserved. */
export function isStoreNameShape(name: string): boolean {
  return NAME.test(name);
}

function nameFault(name: string): string | undefined {
  const shown = `name ${JSON.stringify(name.slice(0, 64))}`;
  if (!NAME.test(name)) return `${shown}: use 1 to 64 letters, digits, "_", "." and "-"`;
  if (NUMBER.test(name)) return `${shown}: a number names a database; use at least one letter`;
  const lowerCase = name.toLowerCase();
  if (lowerCase === DEFAULT_STORE_NAME && name !== lowerCase) {
    return `${shown}: differs from "${DEFAULT_STORE_NAME}", which there always is, in nothing but case`;
  }
  if (RESERVED.has(lowerCase)) return `${shown}: is reserved; take another name`;
  return undefined;
}

/** Returns all errors in a definition, or an empty list if it is valid. `id` is given for a store that has one. */
export function storeFaults(definition: StoreDefinition & { readonly id?: number }): string[] {
  const { name, id, type, policy, evictionScope, consistency, failover } = definition;
  const faults: (string | undefined)[] = [
    nameFault(name),
    id !== undefined && (name === DEFAULT_STORE_NAME) !== (id === DEFAULT_STORE_ID)
      ? `name ${JSON.stringify(name)}: "${DEFAULT_STORE_NAME}" is the store with id ${DEFAULT_STORE_ID}, and no other`
      : undefined,
    choiceFault('type', type, STORE_TYPES),
    choiceFault('policy', policy, POLICY_NAMES),
    choiceFault('evictionScope', evictionScope, EVICTION_SCOPES),
    memoryFault(definition),
    numberFault('defaultTtlMs', definition.defaultTtlMs),
    numberFault('idleTtlMs', definition.idleTtlMs),
    numberFault('maxTtlMs', definition.maxTtlMs),
    ...prefixFaults(definition),
    numberFault('replicas', definition.replicas),
    choiceFault('consistency', consistency, CONSISTENCY_LEVELS),
    choiceFault('failover', failover, FAILOVER_MODES),
    choiceFault('conflicts', definition.conflicts, CONFLICT_POLICIES),
    numberFault('replicaStalenessMs', definition.replicaStalenessMs),
    numberFault('filter.falsePositiveRate', definition.filter.falsePositiveRate),
    numberFault('filter.nearStalenessMs', definition.filter.nearStalenessMs),
    choiceFault('engine', definition.engine, STORE_ENGINES),
    diskFault(definition),
    numberFault('historyMs', definition.historyMs),
    numberFault('maxHistoryBytes', definition.maxHistoryBytes),
    ...togetherFaults(definition.together),
    ...relationFaults(definition),
  ];
  return faults.filter((fault) => fault !== undefined);
}

function choiceFault(field: string, value: string, choices: readonly string[]): string | undefined {
  return choices.includes(value) ? undefined : `${field} ${JSON.stringify(value)}: use one of ${choices.join(', ')}`;
}

/** `shown` is the field's name in the message. */
function numberFault(field: StoreNumber, value: number, shown: string = field): string | undefined {
  const { allows, advice } = STORE_NUMBERS[field];
  return allows(value) ? undefined : `${shown} ${value}: ${advice}`;
}

/** Redis's `maxmemory`, which is the limit of the store `default`, has no minimum. Tests set it to 1 to provoke OOM. */
function memoryFault({ name, engine, memoryLimitBytes: bytes }: StoreDefinition): string | undefined {
  const isSmall = Number.isInteger(bytes) && bytes > 0 && bytes < STORE_LIMITS.minMemoryBytes;
  if (isSmall && name === DEFAULT_STORE_NAME && engine === 'memory') return undefined;
  return numberFault('memoryLimitBytes', bytes);
}

function prefixFaults({ ttlPrefixes }: StoreDefinition): (string | undefined)[] {
  const { maxTtlPrefixes, maxTtlPrefixBytes } = CLUSTER_LIMITS;
  if (ttlPrefixes.length > maxTtlPrefixes) {
    return [`ttlPrefixes: ${ttlPrefixes.length} of them; a store may have ${maxTtlPrefixes}`];
  }
  const seen = new Set<string>();
  return ttlPrefixes.flatMap(({ prefix, ttlMs }) => {
    const shown = `ttlPrefixes ${JSON.stringify(prefix.slice(0, maxTtlPrefixBytes))}`;
    const isRepeated = seen.has(prefix);
    seen.add(prefix);
    return [
      isTtlPrefix(prefix) ? undefined : `${shown}: ${TTL_PREFIX_ADVICE}`,
      isRepeated ? `${shown}: is given twice` : undefined,
      numberFault('ttlPrefixes.ttlMs', ttlMs, shown),
    ];
  });
}

/** The requirement of {@link isTtlPrefix}, worded for error messages. */
export const TTL_PREFIX_ADVICE = `use 1 to ${CLUSTER_LIMITS.maxTtlPrefixBytes} bytes without control characters`;

export function isTtlPrefix(prefix: string): boolean {
  const { length } = utf8Bytes(prefix);
  return length >= 1 && length <= CLUSTER_LIMITS.maxTtlPrefixBytes && !CONTROL.test(prefix);
}

function diskFault({ engine, maxDiskBytes }: StoreDefinition): string | undefined {
  const fault = numberFault('maxDiskBytes', maxDiskBytes);
  if (fault !== undefined || maxDiskBytes === 0 || engine === 'tiered') return fault;
  return `maxDiskBytes ${maxDiskBytes}: is for stores with the engine tiered; use 0`;
}

/** Checks the features that a tiered store cannot have. Values on disk have no timestamps. */
function tieredFaults(definition: StoreDefinition): (string | undefined)[] {
  const { engine, type, maxTtlMs, timestamps, filter, historyMs } = definition;
  if (engine !== 'tiered') return [];
  const fault = (isWrong: boolean, text: string): string | undefined => (isWrong ? text : undefined);
  return [
    fault(type === 'session', 'engine "tiered": is not for stores of type session; use memory'),
    fault(maxTtlMs > 0 && type !== 'session', `maxTtlMs ${maxTtlMs}: a tiered store cannot keep it; use 0`),
    fault(timestamps, 'timestamps true: a tiered store cannot keep them; leave it out'),
    fault(historyMs > 0, `historyMs ${historyMs}: a tiered store has no history; use 0`),
    fault(filter.enabled, 'filter.enabled true: a tiered store answers misses from memory without one; leave it out'),
  ];
}

/** Checks fields that are valid separately but not together. */
function relationFaults(definition: StoreDefinition): (string | undefined)[] {
  const { type, policy, idleTtlMs, maxTtlMs, evictionScope, consistency, failover, replicaStalenessMs } = definition;
  const isSession = type === 'session';
  return [
    !isSession && policy === 'session' ? 'policy "session": is for stores of type session' : undefined,
    !isSession && idleTtlMs > 0 ? `idleTtlMs ${idleTtlMs}: is for stores of type session; use 0` : undefined,
    isSession && idleTtlMs > 0 && policy !== 'session'
      ? `idleTtlMs ${idleTtlMs}: needs the policy session, which knows when an entry was used last; or use 0`
      : undefined,
    isSession && maxTtlMs > 0 && maxTtlMs < idleTtlMs
      ? `maxTtlMs ${maxTtlMs}: is over before the idle time of ${idleTtlMs} ms can be; use 0 or at least ${idleTtlMs}`
      : undefined,
    policy === 'ttl-only' && evictionScope === 'all'
      ? 'evictionScope "all": the policy ttl-only evicts only what expires; use volatile'
      : undefined,
    ...durableFaults(definition),
    ...tieredFaults(definition),
    replicaStalenessMs > 0 && idleTtlMs > 0
      ? `replicaStalenessMs ${replicaStalenessMs}: with an idle time the primary must see all reads; use 0`
      : undefined,
    (consistency === 'quorum' || consistency === 'all') && failover === 'available'
      ? `failover "available": may lose what consistency ${consistency} has acknowledged; use safe, or consistency one`
      : undefined,
  ];
}
