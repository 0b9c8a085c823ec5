/** Turns the samples of all gateways into advice on TOGETHER prefixes, for STORE ADVICE, the log and a metric. */
import type { NodeMemory, PlacementAdvice } from '#libs/commands';
import {
  CLUSTER_LIMITS,
  freePrefixesInAll,
  ownPrefixes,
  type TableStore,
  togetherCommand,
} from '#libs/control/cluster';
import { startTask, type Task, utf8Bytes, waitFor } from '#libs/foundation/kernel';
import { fieldsOf, type Words } from '#libs/protocol/rdb';
import { RespError, type RespValue } from '#libs/protocol/resp';
import type { QueryParts } from '../gateway-queries.js';
import { CrossingSamples, placementOf } from './crossing-samples.js';
import {
  candidatesOf,
  fitsOneNode,
  isMostlyPlain,
  type KeysSize,
  totalOf,
  type Traffic,
  trafficUnder,
  validPrefix,
} from './prefix-choice.js';

const WINDOW_MS = 60_000;
/** A measurement passes over all keys of the store, so its result is reused for this long. */
const SIZE_LIFETIME_MS = 300_000;
/** A review makes at most this many new measurements per store. */
const MAX_MEASURED_PREFIXES = 6;
const NO_KEYS: KeysSize = { keys: 0, bytes: 0, diskBytes: 0 };

export interface PlacementAdvisorParts extends QueryParts {
  /** Runs a command that statistics do not count as a client's. */
  observe(store: string, words: Words, onValue: (value: RespValue) => void): void;
}

export class PlacementAdvisor {
  readonly samples: CrossingSamples;
  /** Set once the component that provides it has been constructed. */
  fetchNodes: (done: (nodes: readonly NodeMemory[]) => void) => void = (done) => done([]);
  /** Set in the same way. Says why the cluster has not gathered these prefixes by itself. */
  explain!: (store: TableStore, traffic: Traffic, prefixes: readonly string[]) => Task<string>;
  /** The result of the last review, by placement. */
  private advice = new Map<string, PlacementAdvice>();
  private readonly sizes = new Map<string, KeysSize & { readonly atMs: number }>();
  /** The callers that share a running review, by its `ownStore`. The limits on clients' requests bound their number. */
  private readonly waiting = new Map<string | undefined, ((advice: readonly PlacementAdvice[]) => void)[]>();
  private windowSinceMs: number;

  constructor(private readonly parts: PlacementAdvisorParts) {
    this.samples = new CrossingSamples(parts.queries);
    this.windowSinceMs = parts.clock.monotonicMs();
  }

  /** Returns the advice of the last review, except for stores whose prefixes have changed since. */
  current(): PlacementAdvice[] {
    return this.parts.stores().flatMap((store) => this.advice.get(placementOf(store)) ?? []);
  }

  tick(nowMs: number): void {
    if (nowMs - this.windowSinceMs < WINDOW_MS) return;
    this.windowSinceMs = nowMs;
    for (const [id, { atMs }] of this.sizes) if (nowMs - atMs >= SIZE_LIFETIME_MS) this.sizes.delete(id);
    this.samples.rotate();
    if (!this.waiting.has(undefined) && (!this.samples.isEmpty || this.advice.size > 0)) this.review(() => undefined);
  }

  /** A review passes over keys, so that of a confined user covers only its store. */
  review(done: (advice: readonly PlacementAdvice[]) => void, ownStore?: string): void {
    const callers = this.waiting.get(ownStore) ?? [];
    if (callers.push(done) > 1) return;
    this.waiting.set(ownStore, callers);
    startTask(ownStore === undefined ? this.reviewStores() : this.reviewStore(ownStore), (advice) => {
      this.waiting.delete(ownStore);
      for (const each of callers) each(advice);
      // The review can end during a flush or in a timer, so its replies need another turn.
      this.parts.turn.open();
    });
  }

  private *reviewStore(name: string): Task<PlacementAdvice[]> {
    const trafficOf = yield* waitFor<(store: TableStore) => Traffic>((done) => this.samples.collect(done));
    const store = this.parts.stores().find((each) => each.name === name);
    const advice = store && (yield* this.adviceFor(store, trafficOf(store)));
    return advice === undefined ? [] : [advice];
  }

  private *reviewStores(): Task<PlacementAdvice[]> {
    const trafficOf = yield* waitFor<(store: TableStore) => Traffic>((done) => this.samples.collect(done));
    const found = new Map<string, PlacementAdvice>();
    for (const store of this.parts.stores()) {
      const advice = yield* this.adviceFor(store, trafficOf(store));
      if (advice !== undefined) found.set(placementOf(store), advice);
    }
    const logged = new Set(this.current().map(({ command }) => command));
    this.advice = found;
    for (const { command, ...details } of this.current()) {
      const message = `transactions and scripts often cross partitions, which is slow; run ${command}`;
      if (!logged.has(command)) this.parts.logger.log('WARN', 'GATEWAY', message, { details });
    }
    return this.current();
  }

  /** A store gets one command for all its prefixes, because a second command would replace the list of the first. */
  private *adviceFor(store: TableStore, traffic: Traffic): Task<PlacementAdvice | undefined> {
    const { crossings } = traffic;
    const candidates = candidatesOf(crossings).filter(({ prefix }) => !isMostlyPlain(trafficUnder(traffic, prefix)));
    if (candidates.length === 0) return undefined;
    const nodes = yield* waitFor(this.fetchNodes);
    const prefixes: string[] = [];
    let [size, transactions, measured, isWholeStore] = [NO_KEYS, 0, 0, false];
    for (const candidate of candidates) {
      const prefix = validPrefix(candidate.prefix);
      if (prefix === undefined || prefixes.some((each) => prefix.startsWith(each) || each.startsWith(prefix))) continue;
      if (prefixes.length >= this.freePrefixes(store)) break;
      // Keys cannot be measured by their hash tags, so the whole store is their upper bound.
      const needsWhole: boolean = isWholeStore || candidate.hasTags;
      const scope = needsWhole ? '' : prefix;
      const known = this.sizes.get(placementOf(store) + scope);
      if (known === undefined && ++measured > MAX_MEASURED_PREFIXES) break;
      const own = known ?? (yield* this.measure(store, scope));
      if (own === undefined) break;
      // The partitions of several prefixes can be on the same node.
      const total = needsWhole ? own : sum(size, own);
      if (!fitsOneNode(total, store, nodes)) continue;
      prefixes.push(prefix);
      transactions += candidate.count;
      [size, isWholeStore] = [total, needsWhole];
    }
    if (prefixes.length === 0) return undefined;
    return {
      store: store.name,
      prefixes,
      transactions,
      crossingTransactions: totalOf(crossings),
      keys: size.keys,
      bytes: size.bytes + size.diskBytes,
      command: togetherCommand(store.name, [...ownPrefixes(store), ...prefixes.toSorted()]),
      notAutomatic: yield* this.explain(store, traffic, prefixes),
    };
  }

  freePrefixes(store: TableStore): number {
    const inAll = freePrefixesInAll(this.parts.stores(), this.parts.routing()?.table.featureLevel ?? 0);
    return Math.min(CLUSTER_LIMITS.maxTogetherPrefixes - store.together.length, inAll);
  }

  /** Returns undefined while a partition is unavailable. */
  private *measure(store: TableStore, prefix: string): Task<KeysSize | undefined> {
    const id = placementOf(store) + prefix;
    const words = ['MEMORY', 'PREFIXES', 'PREFIX', utf8Bytes(prefix), 'COUNT', '1'];
    const reply = yield* waitFor<RespValue>((done) => this.parts.observe(store.name, words, done));
    if (reply instanceof RespError) return undefined;
    const fields = fieldsOf(reply);
    const [keys, bytes, diskBytes] = ['keys', 'bytes', 'disk_bytes'].map((name) => Number(fields.get(name)));
    this.sizes.set(id, { keys, bytes, diskBytes, atMs: this.parts.clock.monotonicMs() });
    return this.sizes.get(id);
  }
}

function sum(a: KeysSize, b: KeysSize): KeysSize {
  return { keys: a.keys + b.keys, bytes: a.bytes + b.bytes, diskBytes: a.diskBytes + b.diskBytes };
}
