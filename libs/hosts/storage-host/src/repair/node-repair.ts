/**
 * Anti-entropy repair in a storage node. Periodically and on request, a pass compares all shards that this node leads
 * with those of the other owners, and heals differences. Between passes, a shard that clients use is compared. Owners
 * apply the same records, so a difference at one position is a fault of memory, disk or software. This class also
 * answers the passes of other nodes.
 */
import { unlessMalformed } from '#libs/foundation/kernel';
import { largestMessageBytes, type BusMessage, type BusSubscription, type TimerHandle } from '#libs/foundation/ports';
import {
  addFigures,
  decodeRepairAsked,
  encodeRepairReport,
  noFigures,
  partitionOf,
  type RepairFigures,
  type RepairReport,
} from '#libs/durability/replication';
import type { NodeReplication } from '../replication/node-replication.js';
import type { NodeStores } from '../node/node-stores.js';
import type { HybridClock } from '../persistence/hybrid-clock.js';
import { peersOf } from '../replication/group-roles.js';
import { ledPartitions } from '../replication/replica-lags.js';
import type { StoreShards } from '../stores/store-shards.js';
import {
  type Answer,
  decodeAnswer,
  decodeQuestion,
  encodeAnswer,
  encodeQuestion,
  type Question,
} from './compare-messages.js';
import { EntryHealer } from './entry-healer.js';
import { LocalReplicas } from './local-replicas.js';
import type { RepairOptions } from '../context/repair-options.js';
import { PeerValues } from './peer-values.js';
import { ShardComparison } from './shard-comparison.js';
import { type FindingsParts, ShardFindings } from './shard-findings.js';

/** An owner that takes longer to answer counts as unavailable. */
const ANSWER_MS = 2_000;
/** The interval at which the most recently used shard is compared. This acts as read repair that favours hot shards. */
const USED_EVERY_MS = 10_000;
/** The bytes reserved in a message besides an entry's body. */
const ENVELOPE_BYTES = 1024;

export interface NodeRepairParts extends FindingsParts {
  readonly stores: NodeStores;
  readonly hybridClock: HybridClock;
  readonly options: RepairOptions;
  readonly replication: Pick<NodeReplication, 'leadership' | 'links' | 'routing'>;
  /** Passes all events so far to the log and the replicas. */
  endTurn(): void;
}

interface Shard {
  readonly store: StoreShards;
  readonly partition: number;
}

interface Pass {
  readonly storeId: number | undefined;
  readonly shards: readonly Shard[];
  readonly figures: RepairFigures;
  done: number;
}

export class NodeRepair {
  private readonly own: LocalReplicas;
  private readonly healer: EntryHealer;
  private readonly earlier = noFigures();
  /** The last requested or scheduled pass. */
  private pass: Pass | undefined;
  /** The pass in progress, or the comparison of a single shard. */
  private current: Pass | undefined;
  private passes = 0;
  private nextAtMs: number;
  private nextUsedAtMs: number;
  private step: TimerHandle | undefined;

  constructor(private readonly parts: NodeRepairParts) {
    const { ports, stores, options, hybridClock } = parts;
    this.own = new LocalReplicas(stores, largestMessageBytes(ports.data) - ENVELOPE_BYTES);
    this.healer = new EntryHealer(stores, () => hybridClock.wallMs);
    this.nextAtMs = ports.clock.monotonicMs() + options.intervalMs;
    this.nextUsedAtMs = ports.clock.monotonicMs() + USED_EVERY_MS;
    if (stores.tier === undefined) return;
    const values = new PeerValues((peer, question, done) => this.askOne(peer, encodeQuestion(question), done));
    stores.tier.askPeers = (store, wanted, done) =>
      values.fetch(this.reachablePeers(store, wanted.partition), store.definition.id, wanted, done);
  }

  /**
   * Serves other nodes' requests. Unsubscribing also stops the pass. `guard` wraps the decoding of received messages.
   */
  subscribe(guard: (action: () => void) => void): readonly BusSubscription[] {
    const { ports, subjects, nodeId } = this.parts;
    const answering = (subject: string, answer: (payload: Uint8Array) => Uint8Array): BusSubscription =>
      ports.data.subscribe(subject, ({ payload, replyTo }: BusMessage) => {
        if (replyTo !== undefined) guard(() => void ports.data.publish(replyTo, answer(payload)));
      });
    const compared = answering(subjects.compare(nodeId), (payload) =>
      encodeAnswer(this.own.answer(decodeQuestion(payload))),
    );
    const asked = answering(subjects.repair(nodeId), (payload) => this.onAsked(payload));
    const unsubscribe = (): void => {
      asked.unsubscribe();
      this.stop();
    };
    return [compared, { subject: asked.subject, unsubscribe }];
  }

  /** Call this periodically. */
  tick(nowMs: number): void {
    if (!this.parts.options.isEnabled || this.current !== undefined) return;
    if (nowMs >= this.nextAtMs) this.begin(undefined);
    else if (nowMs >= this.nextUsedAtMs) this.compareUsed(nowMs);
  }

  /** The totals of all comparisons since the start. */
  get totals(): Readonly<RepairFigures> {
    const totals = { ...this.earlier };
    for (const pass of new Set([this.pass, this.current])) if (pass !== undefined) addFigures(totals, pass.figures);
    return totals;
  }

  get report(): RepairReport {
    const { pass, passes } = this;
    const isRunning = pass !== undefined && pass === this.current;
    const { storeId, shards = [], done: shardsDone = 0, figures = noFigures() } = pass ?? {};
    return { isRunning, storeId, passes, shards: shards.length, shardsDone, figures };
  }

  /** Begins a pass over one store or all. A pass in progress is ended, unless it already covers the request. */
  begin(storeId: number | undefined): void {
    const { pass, current } = this;
    if (pass !== undefined && pass === current && (pass.storeId === undefined || pass.storeId === storeId)) return;
    for (const each of new Set([pass, current])) if (each !== undefined) addFigures(this.earlier, each.figures);
    this.passes++;
    this.pass = { storeId, shards: this.ledShards(storeId), figures: noFigures(), done: 0 };
    this.run(this.pass);
  }

  private run(pass: Pass): void {
    this.current = pass;
    this.nextShard(pass);
  }

  private stop(): void {
    this.current = undefined;
    this.step?.cancel();
  }

  /** Skips tiered stores, whose shards would have to be read from disk every few seconds. */
  private compareUsed(nowMs: number): void {
    this.nextUsedAtMs = nowMs + USED_EVERY_MS;
    const { usedStore: store, usedPartition: partition, byId } = this.parts.stores;
    if (store === undefined || byId.get(store.definition.id) !== store || store.tier !== undefined) return;
    const group = store.groupIn(partition);
    const others = [...this.parts.replication.leadership.othersOf(group)];
    if (others.length === 0 || !this.isSettled(group, others)) return;
    this.parts.stores.usedStore = undefined;
    this.run({ storeId: store.definition.id, shards: [{ store, partition }], figures: noFigures(), done: 0 });
  }

  private onAsked(payload: Uint8Array): Uint8Array {
    const { begin } = decodeRepairAsked(payload);
    if (begin !== 'nothing') this.begin(begin === 'all' ? undefined : begin);
    return encodeRepairReport(this.report);
  }

  private ledShards(storeId: number | undefined): readonly Shard[] {
    const { nodeId, stores, replication } = this.parts;
    const { routing, leadership } = replication;
    const compared = [...stores.byId.values()].filter(
      ({ definition }) => storeId === undefined || definition.id === storeId,
    );
    return Array.from(ledPartitions(routing, nodeId)).flatMap((partition) =>
      compared
        .filter((store) => leadership.othersOf(store.groupIn(partition)).size > 0)
        .map((store) => ({ store, partition })),
    );
  }

  private nextShard(pass: Pass): void {
    const shard = pass.shards[pass.done];
    if (shard === undefined) return this.end(pass);
    const findings = new ShardFindings(this.parts, shard.store, shard.partition);
    const comparison = this.comparisonOf(shard, pass, findings);
    const resume = (): void => {
      // The rate limit is per node, so reads for other nodes count too.
      const bytesBefore = this.own.bytes;
      const next = (): void => this.later(pass, this.own.bytes - bytesBefore, resume);
      comparison.step(next, (isWhole) => {
        if (!isWhole) pass.figures.skippedShards++;
        findings.logFindings();
        pass.done++;
        this.later(pass, this.own.bytes - bytesBefore, () => this.nextShard(pass));
      });
    };
    this.later(pass, 0, resume);
  }

  /** Pauses for the time that reading `bytes` takes at the permitted rate. */
  private later(pass: Pass, bytes: number, action: () => void): void {
    if (this.current !== pass) return;
    this.parts.endTurn();
    const { ports, options } = this.parts;
    this.step = ports.timers.after((bytes * 1000) / options.bytesPerSecond, () => {
      if (this.current === pass) action();
    });
  }

  private end(pass: Pass): void {
    const { ports, nodeId, options } = this.parts;
    const { figures, shards } = pass;
    this.current = undefined;
    if (pass !== this.pass) return addFigures(this.earlier, figures);
    this.nextAtMs = ports.clock.monotonicMs() + options.intervalMs;
    if (shards.length === 0) return;
    const details = { shards: shards.length, ...figures };
    ports.logger.log('DEBUG', 'REPLICATION', 'copies were compared with those of other owners', { nodeId, details });
  }

  private comparisonOf({ store, partition }: Shard, { figures }: Pass, findings: ShardFindings): ShardComparison {
    const { own, healer, passes: round, parts } = this;
    const group = store.groupIn(partition);
    const owners = [...parts.replication.leadership.othersOf(group)];
    findings.owners = [parts.nodeId, ...owners];
    return new ShardComparison({
      store,
      partition,
      round,
      own,
      healer,
      figures,
      findings,
      position: () => {
        parts.endTurn();
        const { epochs, sequences } = parts.stores.positions;
        return { epoch: epochs[group], sequence: sequences[group] };
      },
      ask: (question, done) => this.ask(owners, question, done),
      resendSnapshot: (owner) => this.resendSnapshot(group, owners[owner - 1]),
      mayWrite: () => parts.replication.leadership.node.isServing(group) && !parts.stores.isSwitching,
      isSettled: () => this.isSettled(group, owners),
    });
  }

  private resendSnapshot(group: number, owner: string): void {
    const { ports, nodeId, replication } = this.parts;
    const details = { partition: partitionOf(group), owner };
    const message = 'copies of a partition differ still: this owner gets all of it anew';
    ports.logger.log('WARN', 'REPLICATION', message, { nodeId, details });
    replication.links.links.get(owner)?.link.resendSnapshot(group);
  }

  /**
   * Repair decides nothing unless all owners are present and caught up, because a missing one could have the right
   * version.
   */
  private isSettled(group: number, owners: readonly string[]): boolean {
    const { leadership, links } = this.parts.replication;
    if (!leadership.node.isServing(group) || this.parts.stores.isSwitching) return false;
    const others = leadership.othersOf(group);
    const isInStep = (owner: string): boolean =>
      others.has(owner) && links.links.get(owner)?.link.hasCaughtUp(group) === true;
    return others.size === owners.length && owners.every(isInStep);
  }

  private reachablePeers({ factor }: StoreShards, partition: number): string[] {
    const { routing } = this.parts.replication;
    if (routing === undefined || factor === 1) return [];
    return peersOf(routing, partition, factor, this.parts.nodeId)
      .filter((node) => routing.reachable[node] === 1)
      .map((node) => routing.table.nodes[node].nodeId);
  }

  /** An owner whose answer is malformed counts as unavailable. */
  private askOne(owner: string, frame: Uint8Array, done: (answer: Answer | undefined) => void): void {
    const { ports, subjects } = this.parts;
    ports.data.request(subjects.compare(owner), frame, ANSWER_MS, (outcome) =>
      done(outcome.ok ? unlessMalformed(() => decodeAnswer(outcome.message.payload.slice())) : undefined),
    );
  }

  private ask(owners: readonly string[], question: Question, done: (answers: readonly Answer[] | false) => void): void {
    const frame = encodeQuestion(question);
    const answers: Answer[] = [];
    let left = owners.length;
    let isWhole = true;
    owners.forEach((owner, at) => {
      this.askOne(owner, frame, (answer) => {
        if (answer === undefined) isWhole = false;
        else answers[at] = answer;
        if (--left === 0 && this.current !== undefined) done(isWhole && answers);
      });
    });
  }
}
