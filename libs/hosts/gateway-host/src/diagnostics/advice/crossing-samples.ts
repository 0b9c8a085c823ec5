/**
 * Samples the committed transactions and scripts that cross partitions, and counts them by their keys' common prefix. It
 * also counts the commands that HOTKEYS has sampled.
 */
import type { CommandRow } from '#libs/commands';
import type { TableStore } from '#libs/control/cluster';
import type { GatewayQueries, Query } from '../gateway-queries.js';
import { numberAt, type Row, textAt } from '../rows.js';
import { headOf, parentOf, tagOrKey, withoutIds } from './key-names.js';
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
/** A queue's key is the same one from this many samples on. The counts begin again once there are too many keys. */
const SAME_QUEUE_SAMPLES = 4;
const MAX_QUEUE_KEYS = 1_024;
const KINDS = ['pops', 'others', 'grouped'] as const;
/** A queue's consumers take members from a sorted set. An index or a sliding window only grows, and is trimmed by range. */
const TAKES_MEMBER = /^(?:zrem$|b?zm?pop)/;

export interface CrossingSample {
  readonly uses: readonly {
    readonly key: Uint8Array;
    readonly command?: Pick<CommandRow, 'name' | 'group'> | undefined;
  }[];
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
  /** The samples so far that used the same queue as earlier ones. */
  queueSamples = 0;
  private attempts = 0;
  private readonly crossings = new PrefixSums();
  private readonly plain = new PrefixSums();
  private readonly prefixes = new Map<string, string>();
  private readonly queueKeys = new Map<string, number>();
  private readonly queries: Readonly<Record<'crossings' | 'plain', Query>>;

  constructor(queries: GatewayQueries) {
    this.queries = {
      crossings: queries.define('crossings', () => this.crossings.rows().map(withFlag), { waitsWhileBusy: false }),
      plain: queries.define('plain-commands', () => this.plain.rows(), { waitsWhileBusy: false }),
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
    const queueUses = uses.filter(({ key, command }) => {
      if (command?.group !== 'sorted-set') return command?.group === 'list' || command?.group === 'stream';
      return TAKES_MEMBER.test(command.name) || this.queueKeys.has(`${store.id} ${headOf(key)}`);
    });
    // A key with an id belongs to one user, as in a rate limiter or a feed.
    const names = new Set(queueUses.map(({ key }) => headOf(key)).filter((name) => withoutIds(name) === name));
    if (this.queueKeys.size >= MAX_QUEUE_KEYS) this.queueKeys.clear();
    let isSame = false;
    for (const name of names) {
      const samples = (this.queueKeys.get(`${store.id} ${name}`) ?? 0) + 1;
      this.queueKeys.set(`${store.id} ${name}`, samples);
      isSame ||= samples >= SAME_QUEUE_SAMPLES;
    }
    this.queueSamples += Number(isSame);
    const amounts = [hasTags, 1, Math.min(commands, MAX_COMMANDS), names.size > 0, isSame];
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
    this.attempts = 0;
  }

  /** Calls back with a function that gives the counts of all gateways for a store. */
  collect(done: (trafficOf: (store: TableStore) => Traffic) => void): void {
    const within = (rows: readonly Row[], scope: string): Row[] => rows.filter((row) => textAt(row, 0) === scope);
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
  const [tags, count, commands, withQueue, withSameQueue] = [2, 3, 4, 5, 6].map((at) => numberAt(row, at));
  return { prefix: textAt(row, 1), hasTags: tags === 1, count, commands, withQueue, withSameQueue };
}

function plainOf(row: Row): PlainCommands {
  return { prefix: textAt(row, 1), pops: numberAt(row, 2), others: numberAt(row, 3), grouped: numberAt(row, 4) };
}
