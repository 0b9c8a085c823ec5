/**
 * HC.PREFIXES cursor samples keys count database prefix separator [pattern ...]: one partition's part of MEMORY PREFIXES.
 * Its sample has the size `samples`, or more if it has a larger share of the store's `keys`. `count` limits the large keys
 * that it names. With patterns, only keys that match one of them count.
 */
import { ALL_DATABASES, latin1Text } from '#libs/foundation/kernel';
import { globMatch } from '#libs/protocol/resp';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentBytes, argumentText, type Request } from '../arguments/request.js';
import { fail } from '../context/replies.js';
import { type EntryView, type KeyFilter, LARGE_VALUE_BYTES, type StorageContext } from '../context/storage-context.js';
import { typeNameOf } from '../module-types/registry.js';
import { writeExact } from '../search/node-replies.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { READS_ALL_KEYS } from '../table/request-uses.js';
import { type LargeKey, largestKeys, type PartitionSample, type SampleGroup } from './partition-sample.js';

/** The size of the sample of a whole store. */
export const MAX_SAMPLES = 65_536;
/** A separator is looked for only in this many bytes after the requested prefix. */
export const MAX_SEGMENT_BYTES = 256;
const FIRST_PATTERN = 8;
/** The index of a group's `sampledKeys`. */
const FIRST_SUM = 4;

export const hcPrefixes = defineStorageCommand({
  id: 1622,
  name: 'hc.prefixes',
  arity: -FIRST_PATTERN,
  route: 'cursor',
  flags: ['readonly', 'admin', 'noscript', 'no_multi', 'skip_monitor', 'skip_slowlog'],
  needsPrimary: true,
  group: 'hypercache',
  since: 'hypercache',
  uses: () => [READS_ALL_KEYS],
  summary: 'Returns a sample of a partition by key prefix. MEMORY PREFIXES sends this command.',
  complexity: 'O(N) where N is the number of keys in the partition.',
  arguments: [
    ...['cursor', 'samples', 'keys', 'count', 'database'].map((name) => ({ name, type: 'integer' }) as const),
    ...['prefix', 'separator'].map((name) => ({ name, type: 'string' }) as const),
    { name: 'pattern', type: 'pattern', optional: true, multiple: true },
  ],
  tips: ['nondeterministic_output'],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { request, keyspace, reply } = context;
  const [samples, keys, count, database] = [2, 3, 4, 5].map((index) => integerArgument(request, index));
  if (samples === undefined || keys === undefined || count === undefined || database === undefined)
    return fail(context, 'NOT_AN_INTEGER');
  if (samples < 1 || samples > MAX_SAMPLES || keys < 0 || count < 0) return fail(context, 'SYNTAX');
  const prefixLength = request.lengths[6];
  const separator = argumentText(request, 7);
  const filter = new RequestedKeys(request, database);
  const groups = new Map<string, SampleGroup>();
  const large: LargeKey[] = [];
  const size = (own: number): number => Math.max(samples, Math.ceil((MAX_SAMPLES * own) / Math.max(1, own, keys)));
  keyspace.sample(size, filter, ({ view, standsFor, bytes, diskBytes, expires, isEstimated }) => {
    const segment = segmentOf(view, prefixLength, separator);
    const type = typeNameOf(view.type);
    const id = `${view.database} ${type} ${expires} ${segment}`;
    const group = groups.get(id) ?? [view.database, segment, type, Number(expires), 0, 0, 0, 0, 0, 0];
    groups.set(id, group);
    const terms = [1, bytes + diskBytes, standsFor, standsFor * bytes, standsFor * diskBytes, Number(isEstimated)];
    for (let i = 0; i < terms.length; i++) (group[FIRST_SUM + i] as number) += terms[i];
    if (Math.max(bytes, diskBytes) < LARGE_VALUE_BYTES) return;
    large.push([view.database, latin1Text(view.buffer, view.keyOffset, view.keyLength), type, bytes, diskBytes]);
  });
  writeExact(reply, [[...groups.values()], largestKeys(large, count), large.length] satisfies PartitionSample);
  return 'done';
}

class RequestedKeys implements KeyFilter {
  private readonly prefix: Uint8Array;
  private readonly patterns: Uint8Array[] = [];

  constructor(
    request: Request,
    private readonly database: number,
  ) {
    this.prefix = argumentBytes(request, 6);
    for (let i = FIRST_PATTERN; i < request.count; i++) this.patterns.push(argumentBytes(request, i));
  }

  accepts({ buffer, keyOffset, keyLength, database }: Parameters<KeyFilter['accepts']>[0]): boolean {
    const { prefix, patterns } = this;
    if (keyLength < prefix.length || (database !== this.database && this.database !== ALL_DATABASES)) return false;
    for (let i = 0; i < prefix.length; i++) if (buffer[keyOffset + i] !== prefix[i]) return false;
    for (let i = 0; i < patterns.length; i++) if (globMatch(patterns[i], buffer, keyOffset, keyLength)) return true;
    return patterns.length === 0;
  }
}

function segmentOf({ buffer, keyOffset, keyLength }: EntryView, prefixLength: number, separator: string): string {
  const rest = latin1Text(buffer, keyOffset + prefixLength, Math.min(keyLength - prefixLength, MAX_SEGMENT_BYTES));
  const at = rest.indexOf(separator);
  return at < 0 ? '' : rest.slice(0, at + separator.length);
}
