/** Reads the replies to HC.RESTORE, and adds them up. */
import type { KeptReason, KeyEffect, KeyLinks, NamedKey, ShardFacts } from '#libs/commands';
import { DEFAULT_DATABASES, latin1Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';

/** Each list of names is collected up to this size. Further keys are only counted. */
export const MAX_NAME_BYTES = 1024 * 1024;
const COUNTED = ['set', 'deleted', 'left', 'skipped'] as const;

export interface PieceResult {
  /** Undefined after the last piece. */
  readonly next: string | undefined;
  readonly counts: readonly number[];
  readonly named: readonly NamedKey[];
  readonly facts: ShardFacts | undefined;
}

export function readPieceResult([next, ...rest]: readonly RespValue[]): PieceResult {
  const last = rest.at(-1);
  const facts = Array.isArray(last) && typeof last[0] === 'number' ? (rest.pop() as readonly number[]) : undefined;
  return {
    facts: facts && {
      moment: { ms: facts[0], sequence: facts[1] },
      databases: readDatabases(facts[2]),
      ungroupedMs: facts[3],
      evictions: facts[4],
      roomBytes: facts.at(5) ?? Infinity,
    },
    next: next instanceof Uint8Array ? latin1Text(next, 0, next.length) : undefined,
    counts: rest.slice(0, COUNTED.length).map(Number),
    named: rest.slice(COUNTED.length).map(readNamedKey),
  };
}

function readDatabases(value: number | Uint8Array): number[] {
  if (typeof value !== 'number') return [...value];
  return Array.from({ length: DEFAULT_DATABASES }, (_, database) => database).filter((each) => value & (1 << each));
}

/** The keys are copied, so that they do not retain their replies. */
function readNamedKey(value: RespValue): NamedKey {
  if (value instanceof Uint8Array) return { effect: 'skipped', key: Uint8Array.from(value), partners: [] };
  const [effect, key, ...rest] = value as readonly Uint8Array[];
  const links = rest.length % 2 === 1 ? readLinks(rest.pop() as RespValue) : undefined;
  const partners = Array.from({ length: rest.length / 2 }, (_, i) => ({
    database: Number(rest[2 * i]),
    key: Uint8Array.from(rest[2 * i + 1]),
  }));
  return { effect: latin1Text(effect, 0, effect.length) as KeyEffect, key: Uint8Array.from(key), partners, links };
}

function readLinks(value: RespValue): KeyLinks {
  const [changeIds, bytes, isContested, isOverfull, growthBytes, isAbsent] = value as [Uint8Array, ...number[]];
  return {
    changeIds,
    bytes,
    growthBytes,
    isContested: isContested === 1,
    isOverfull: isOverfull === 1,
    isAbsent: isAbsent === 1,
  };
}

export class RestoreTally {
  readonly counts = { set: 0, deleted: 0, left: 0, skipped: 0, conflict: 0 };
  readonly keys: Partial<Record<KeyEffect, Uint8Array[]>>;
  readonly groups = { undone: 0, kept: 0, listed: [] as { reason: KeptReason; keys: Uint8Array[] }[] };
  private readonly bytes = { ...this.counts, groups: 0 };

  /** With `namesChanges`, the keys that are set or deleted are listed too. */
  constructor(readonly namesChanges: boolean) {
    this.keys = namesChanges ? { set: [], deleted: [] } : {};
  }

  addCounts(counts: readonly number[]): void {
    COUNTED.forEach((effect, i) => (this.counts[effect] += counts[i]));
  }

  add(effect: KeyEffect, key: Uint8Array): void {
    this.counts[effect]++;
    this.name(effect, key);
  }

  /** A group in which every key has its target state is neither undone nor kept. */
  addGroup(members: readonly Pick<NamedKey, 'key' | 'effect'>[], reason: KeptReason | undefined): void {
    for (const { effect, key } of members)
      this.add(reason === undefined || effect === 'left' || effect === 'skipped' ? effect : 'conflict', key);
    if (members.every(({ effect }) => effect === 'left')) return;
    this.groups[reason === undefined ? 'undone' : 'kept']++;
    if (reason === undefined) return;
    const keys = members.map(({ key }) => key).filter(({ length }) => (this.bytes.groups += length) <= MAX_NAME_BYTES);
    if (keys.length > 0) this.groups.listed.push({ reason, keys });
  }

  /** Lists a key that has been counted. */
  name(effect: KeyEffect, key: Uint8Array): void {
    const isListed = effect === 'skipped' || effect === 'conflict' || effect in this.keys;
    if (!isListed || this.bytes[effect] >= MAX_NAME_BYTES) return;
    (this.keys[effect] ??= []).push(key);
    this.bytes[effect] += key.length;
  }
}
