/**
 * Samples the committed transactions and scripts that cross partitions, and counts them by their keys' common prefix. It
 * also counts the commands that HOTKEYS has sampled.
 */
import type { TableStore } from '#libs/control/cluster';
import type { GatewayQueries, Query } from '../gateway-queries.js';
import { numberAt, type Row, textAt } from '../rows.js';
import { headOf, parentOf, tagOrKey, withoutIds } from './key-names.js';
import { KeyReuse, type KeyUse } from './key-reuse.js';
import { bytesText, type Crossings, type PlainCommands, sharedPrefix, type Traffic } from './prefix-choice.js';

/** The distance between samples grows by one after this many attempts in a window. */
const ATTEMPTS_PER_STEP = 512;
/** In a window with more prefixes than this, a new one is counted under a shorter one. Twice as many are the limit. */
const MAX_EXACT_PREFIXES = 256;
const FIRST_WORD = /^.[A-Za-z\x80-\xff]*[^A-Za-z0-9\x80-\xff]?/s;
/** Its multiples are spread evenly, so a client's repeating pattern cannot hide a transaction. */
const GOLDEN_RATIO = 0.618033988749895;
/** A request counts for at most this many commands, so that a few large ones do not outweigh many small ones. */
const MAX_COMMANDS = 8;
const KINDS = ['pops', 'others', 'grouped'] as const;

export interface CrossingSample {
  readonly uses: readonly KeyUse[];
  readonly commands: number;
}

/** Identifies a store with its current prefixes. Samples and advice apply only to the placement that they came from. */
export function placementOf({ id, name, together }: TableStore): string {
  return bytesText(JSON.stringify([id, name, ...together.toSorted()]));
}

/** Sums by scope and prefix, in the current window and the one before. */
class PrefixSums {
  private current = new Map<string, [scope: string, prefix: string, ...sums: number[]]>();
  private previous: PrefixSums['current'] = new Map();

  get isEmpty(): boolean {
    return this.current.size + this.previous.size === 0;
  }

  add(scope: string, exact: string, amounts: readonly number[]): void {
    const { current } = this;
    let prefix = exact;
    while (current.size >= MAX_EXACT_PREFIXES && prefix !== '' && !current.has(scope + prefix))
      prefix = parentOf(prefix);
    prefix ||= FIRST_WORD.exec(exact)?.[0] ?? '';
    const known = current.get(scope + prefix);
    if (known === undefined && current.size >= 2 * MAX_EXACT_PREFIXES) return;
    current.set(scope + prefix, [scope, prefix, ...amounts.map((amount, i) => amount + Number(known?.[2 + i] ?? 0))]);
  }

  rotate(): void {
    [this.previous, this.current] = [this.current, new Map()];
  }

  /** The highest second sums come first, because a reply is cut to one bus message. */
  rows(): Row[] {
    return [...this.previous.values(), ...this.current.values()].sort((a, b) => b[3] - a[3]);
  }
}

export class CrossingSamples {
  /** The samples so far that used a key of several earlier ones. */
  reusingSamples = 0;
  /** The known queues so far that came into use in a store with a history. They can be gathered only while they are new. */
  urgentQueues = 0;
  readonly reuse = new KeyReuse();
  private attempts = 0;
  private readonly crossings = new PrefixSums();
  private readonly plain = new PrefixSums();
  private readonly prefixes = new Map<string, string>();
  private readonly queries: Readonly<Record<'crossings' | 'plain' | 'consumed', Query>>;

  constructor(queries: GatewayQueries) {
    this.queries = {
      crossings: queries.define('crossings', () => this.crossings.rows().map(withFlag), { waitsWhileBusy: false }),
      plain: queries.define('plain-commands', () => this.plain.rows(), { waitsWhileBusy: false }),
      consumed: queries.define('consumed-keys', () => this.reuse.consumedHere.map((id) => [id]), {
        waitsWhileBusy: false,
      }),
    };
  }

  get isEmpty(): boolean {
    return this.crossings.isEmpty;
  }

  /** Returns the number of attempts that the next one represents, or 0 if it is not a sample. */
  draw(): number {
    const distance = Math.ceil(++this.attempts / ATTEMPTS_PER_STEP);
    return ((this.attempts * GOLDEN_RATIO) % 1) * distance < 1 ? distance : 0;
  }

  add(store: TableStore, { uses, commands }: CrossingSample, weight: number): void {
    const { prefix, hasTags } = sharedPrefix(uses.map(({ key }) => key));
    const { hasQueue, hasSameQueue, hasSameKeys, hasKnownQueue, isFirstUse } = this.reuse.add(store.id, uses);
    this.urgentQueues += Number(isFirstUse && store.historyMs > 0);
    // Such a key may be a queue whose consumers use another gateway. The next collection shows that.
    this.reusingSamples += Number(uses.some(({ key }) => this.reuse.isReused(store.id, key)));
    const amounts = [hasTags, 1, Math.min(commands, MAX_COMMANDS), hasQueue, hasSameQueue, hasSameKeys, hasKnownQueue];
    this.crossings.add(
      placementOf(store),
      prefix,
      amounts.map((amount) => weight * Number(amount)),
    );
  }

  addCommand(storeId: number, key: Uint8Array, keyCount: number, kind: (typeof KINDS)[number], weight: number): void {
    const name = headOf(tagOrKey(key));
    const commands = weight * Math.min(keyCount, MAX_COMMANDS);
    this.plain.add(
      `${storeId} `,
      this.prefixOf(parentOf(name) || name),
      KINDS.map((each) => (each === kind ? commands : 0)),
    );
  }

  /** Most samples have one of a few parents, and finding the ids in one takes longer than the command. */
  private prefixOf(parent: string): string {
    let prefix = this.prefixes.get(parent);
    if (prefix !== undefined) return prefix;
    if (this.prefixes.size >= MAX_EXACT_PREFIXES) this.prefixes.clear();
    this.prefixes.set(parent, (prefix = withoutIds(parent)));
    return prefix;
  }

  /** Begins a window, and forgets the one before the last. */
  rotate(): void {
    this.crossings.rotate();
    this.plain.rotate();
    this.reuse.rotate();
    this.attempts = 0;
  }

  /** Calls back with a function that gives the counts of all gateways for a store. */
  collect(done: (trafficOf: (store: TableStore) => Traffic) => void): void {
    const within = (rows: readonly Row[], scope: string): Row[] => rows.filter((row) => textAt(row, 0) === scope);
    this.queries.consumed([], (rows) => (this.reuse.consumedAnywhere = new Set(rows.map((row) => numberAt(row, 0)))));
    this.queries.crossings([], (crossings) =>
      this.queries.plain([], (plain) =>
        done((store) => ({
          crossings: within(crossings, placementOf(store)).map(crossingsOf),
          plain: within(plain, `${store.id} `).map(plainOf),
        })),
      ),
    );
  }
}

function withFlag(row: Row): Row {
  return row.with(2, Math.sign(numberAt(row, 2)));
}

function crossingsOf(row: Row): Crossings {
  const [tags, count, commands, withQueue, withSameQueue, withSameKeys, withKnownQueue] = [2, 3, 4, 5, 6, 7, 8].map(
    (at) => numberAt(row, at),
  );
  return {
    prefix: textAt(row, 1),
    hasTags: tags === 1,
    count,
    commands,
    withQueue,
    withSameQueue,
    withSameKeys,
    withKnownQueue,
  };
}

function plainOf(row: Row): PlainCommands {
  return { prefix: textAt(row, 1), pops: numberAt(row, 2), others: numberAt(row, 3), grouped: numberAt(row, 4) };
}
