/** Transactions and plain commands that append unique elements to lists and strings, and read them whole. */
import type { SimRng } from '../sim-rng.js';
import { findAnomaly, findTorn, type ListOperation, type ListTransaction } from './append-history.js';
import { FORMS, type OnOutcome, type Reply, type TransactionClient, type Words } from './transaction-client.js';
import type { HotRead, TransactionWorkload, WorkloadParts } from './workload.js';

/** The prefixes of the keys that are in use at one time. Those with a hash tag share a partition. */
const PREFIXES = ['{log}list:', '{log}text:', 'list:', 'text:', 'large:', 'large-text:'];
/** MSET writes these keys once, which equals an append. */
const ONCE_PREFIXES = ['once-text:a', 'once-text:b', 'once-text:c'];
/** Keys that look like those of a job queue. */
export const QUEUE_PREFIXES = ['jobs:wait', 'jobs:active', 'jobs:done', 'jobs:text'];
/** A key is replaced after this many appends, which keeps the reads short. */
const APPENDS_PER_KEY = 40;
/** After half of its appends of this size, a list outgrows the packed encoding, and a string is changed in parts. */
const LARGE_ELEMENT_BYTES = 250;
/** Hot reads use this many prefixes. Reads of the large keys would take too long. */
const HOT_PREFIXES = 4;
const MAX_OPERATIONS = 4;
const PLAIN_SHARE = 0.25;
const READ_SHARE = 0.4;
const MGET_SHARE = 0.3;
const MSET_SHARE = 0.1;

interface Planned {
  readonly key: string;
  /** Undefined for a read. */
  readonly append: string | undefined;
}

export class Appends implements TransactionWorkload {
  readonly keys: string[] = [];
  readonly hotReads: readonly HotRead[];
  private readonly appendCounts: number[];
  private readonly history: ListTransaction[] = [];
  private elements = 0;
  private msets = 0;

  constructor(
    private readonly parts: WorkloadParts,
    private readonly prefixes = PREFIXES,
  ) {
    this.appendCounts = prefixes.map(() => 0);
    this.hotReads = prefixes.slice(0, HOT_PREFIXES).map((_, index) => (client) => {
      const key = this.currentKey(index);
      client.command(this.readOf(key), this.record(client, [{ key, append: undefined }]));
    });
  }

  send(client: TransactionClient, rng: SimRng): void {
    const choice = this.parts.isStrict && this.prefixes === PREFIXES ? rng.fraction() : 1;
    if (choice < MSET_SHARE) return this.sendMset(client);
    if (choice < MSET_SHARE + MGET_SHARE) return this.sendMget(client, rng);
    // At ONE, conflict resolution may let the plain write of a former primary overwrite a part of a later transaction.
    const isPlain = rng.chance(PLAIN_SHARE) && this.parts.isStrict;
    const planned = Array.from({ length: isPlain ? 1 : 1 + rng.below(MAX_OPERATIONS) }, () => this.plan(rng));
    const commands = planned.map(({ key, append }) =>
      append === undefined ? this.readOf(key) : appendOf(key, append),
    );
    const onOutcome = this.record(client, planned);
    if (isPlain) client.command(commands[0], onOutcome);
    else client.atomically(rng.pick(FORMS), [...commands, ...this.popsOf(planned)], onOutcome);
  }

  /** Only a queue with consumers is gathered. These pops take no element, so the lists still show every append. */
  private popsOf(planned: readonly Planned[]): Words[] {
    if (this.prefixes !== QUEUE_PREFIXES) return [];
    return planned.flatMap(({ key }) => (isText(key) ? [] : [['LPOP', key, '0']]));
  }

  readOf(key: string): Words {
    return isText(key) ? ['GET', key] : ['LRANGE', key, '0', '-1'];
  }

  verify(values: readonly Reply[]): void {
    const lists = new Map(this.keys.map((key, i) => [key, elementsOf(values[i])]));
    const { isStrict, tears } = this.parts;
    const finding = isStrict ? findAnomaly(this.history, lists) : findTorn(this.history, lists, tears);
    if (finding !== undefined) this.parts.report(finding);
  }

  private sendMset(client: TransactionClient): void {
    this.msets++;
    const planned = ONCE_PREFIXES.map((prefix) => ({
      key: this.use(prefix, this.msets),
      append: `a${++this.elements}`,
    }));
    client.command(['MSET', ...planned.flatMap(({ key, append }) => [key, append])], this.record(client, planned));
  }

  /** Reads some of the strings that are being appended to, and of those that the last or the next MSET writes. */
  private sendMget(client: TransactionClient, rng: SimRng): void {
    const generation = this.msets + rng.below(2);
    const keys = [
      ...ONCE_PREFIXES.map((prefix) => this.use(prefix, generation)),
      ...this.prefixes.map((_, index) => this.currentKey(index)).filter(isText),
    ].filter((_, i) => i === 0 || rng.chance(0.6));
    const onOutcome = this.record(
      client,
      keys.map((key) => ({ key, append: undefined })),
      true,
    );
    client.command(['MGET', ...keys], (outcome, [values = []]) => onOutcome(outcome, values as readonly Reply[]));
  }

  private currentKey(index: number): string {
    return this.use(this.prefixes[index], Math.floor(this.appendCounts[index] / APPENDS_PER_KEY));
  }

  private use(prefix: string, generation: number): string {
    const key = `${prefix}${generation}`;
    if (!this.keys.includes(key)) this.keys.push(key);
    return key;
  }

  private plan(rng: SimRng): Planned {
    const index = rng.below(this.prefixes.length);
    const key = this.currentKey(index);
    if (rng.chance(READ_SHARE)) return { key, append: undefined };
    this.appendCounts[index]++;
    return { key, append: `a${++this.elements}` };
  }

  private record(client: TransactionClient, planned: readonly Planned[], isMget = false): OnOutcome {
    const { history, parts } = this;
    const operationsOf = (replies: readonly Reply[]): ListOperation[] =>
      planned.flatMap(({ key, append }, i): ListOperation[] => {
        if (append !== undefined) return [{ key, append }];
        return i < replies.length ? [{ key, read: elementsOf(replies[i]) }] : [];
      });
    const id = history.length;
    const sent = { id, connection: client.connection.id, invokeMs: parts.nowMs(), isMget };
    history.push({ ...sent, returnMs: Infinity, outcome: 'unknown', operations: operationsOf([]) });
    return (outcome, replies) => {
      history[id] = { ...sent, returnMs: parts.nowMs(), outcome, operations: operationsOf(replies) };
    };
  }
}

function isText(key: string): boolean {
  return key.includes('text');
}

function appendOf(key: string, element: string): Words {
  const padded = key.startsWith('large') ? element.padEnd(LARGE_ELEMENT_BYTES) : element;
  return isText(key) ? ['APPEND', key, `${padded} `] : ['RPUSH', key, padded];
}

function elementsOf(value: Reply): string[] {
  if (value === null) return [];
  return typeof value === 'string' ? value.trimEnd().split(/ +/) : (value as string[]).map((each) => each.trimEnd());
}
