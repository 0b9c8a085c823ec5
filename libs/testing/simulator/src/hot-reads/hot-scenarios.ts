/** The gateway `gw1` holds a key and misses what the primary tells it, while a client of `gw2` changes the key. */
import { FRAME_TYPES, readFrameType } from '#libs/protocol/wire';
import { type ClientCommand, get, set, setAll } from '../client-command.js';
import type { ClusterSettings } from '../cluster-settings.js';
import type { SimClient } from '../sim-client.js';
import type { Passage } from '../sim-network.js';
import type { Scenario, Stage } from '../stage.js';

const HOLDER = 'gw1';
const PRIMARY = 'st1';
/** The shortened request timeout would end a write before a lease does. */
const SOLE: Partial<ClusterSettings> = {
  gateways: 2,
  storageNodes: 3,
  lateStorageNodes: 0,
  consistency: 'QUORUM',
  storageSync: 'always',
  hasProductionTiming: true,
  clockDrift: 0.1,
};
const REPLICATED: Partial<ClusterSettings> = { ...SOLE, replicas: 3 };
const MAX_WRITE_MS = 1_000;
const MAX_HEATING_READS = 500;
/** A lease is renewed by the first read after this time. */
const RENEWAL_MS = 101;
const LATE_MS = 250;

const isToHolder = ({ from, to, subject }: Passage): boolean =>
  from === PRIMARY && to === HOLDER && subject.includes('.v1.re.');
const isRevocation = (passage: Passage): boolean =>
  isToHolder(passage) && readFrameType(passage.payload) === FRAME_TYPES.REVOCATIONS;

class HotKey {
  readonly key: string;
  private readonly reader: SimClient;
  private readonly writer: SimClient;

  constructor(private readonly stage: Stage) {
    stage.form();
    this.key = stage.keyOf(PRIMARY);
    this.reader = stage.client(HOLDER);
    this.writer = stage.client('gw2');
    stage.demandOk(stage.ask(this.writer, set(this.key, 'old')), 'the first write');
    this.heat(this.key);
  }

  /** Reads a key until the gateway answers by itself. */
  heat(key: string): void {
    const { stage } = this;
    const { statistics } = stage.cluster.machine(HOLDER).gateway!;
    const before = statistics.hotReads;
    for (let i = 0; i < MAX_HEATING_READS && statistics.hotReads === before; i++) stage.ask(this.reader, get(key));
    stage.demand(statistics.hotReads > before, 'the gateway answers no read');
  }

  read(key = this.key): void {
    this.stage.submit(this.reader, get(key));
  }

  /** From now on, nothing reaches the holder. */
  deafen(): void {
    this.stage.cluster.network.interfere = ({ to }) => (to === HOLDER ? { drop: true } : undefined);
  }

  /** Returns how long the write has taken. */
  write(command: ClientCommand = set(this.key, 'new')): number {
    const { stage } = this;
    const beginMs = stage.cluster.queue.nowMs;
    stage.demandOk(stage.ask(this.writer, command), 'the write');
    return stage.cluster.queue.nowMs - beginMs;
  }

  /** The read begins before the holder can learn of what it has missed. */
  demandNew(key = this.key): void {
    const { stage } = this;
    const reply = stage.submit(this.reader, get(key));
    stage.cluster.queue.runFor(2);
    stage.cluster.network.healAll();
    const first = reply.wait();
    // A read times out if it has gone to a sole owner that has stopped.
    const result = first.outcome === 'ok' ? first : stage.ask(this.reader, get(key));
    stage.demandOk(result, 'the read after the write', 'new');
  }
}

const forBothFactors = (scenario: Omit<Scenario, 'seeds'>): Scenario[] => [
  { ...scenario, name: `${scenario.name}-with-one-replica`, seeds: 3, settings: SOLE },
  { ...scenario, name: `${scenario.name}-with-three-replicas`, seeds: 3, settings: REPLICATED },
];

export const HOT_SCENARIOS: readonly Scenario[] = [
  {
    name: 'a-write-waits-for-a-deaf-gateway',
    promise: 'a write waits for the lease of a gateway that does not answer, once and for under a second',
    seeds: 5,
    settings: REPLICATED,
    run: (stage) => {
      const hot = new HotKey(stage);
      hot.deafen();
      stage.demand(hot.write() < MAX_WRITE_MS, 'the write has waited for a second');
      stage.demand(hot.write() < RENEWAL_MS, 'the second write has waited too');
      hot.demandNew();
    },
  },
  {
    name: 'a-transaction-waits-for-a-deaf-gateway',
    promise: 'a transaction across partitions changes a hot key only after its lease has ended',
    seeds: 5,
    settings: REPLICATED,
    run: (stage) => {
      const hot = new HotKey(stage);
      hot.deafen();
      hot.write(setAll([stage.keyOf('st2'), hot.key].map((key) => [key, 'new'])));
      hot.demandNew();
    },
  },
  {
    name: 'a-late-confirmation-extends-no-lease',
    promise: 'a lease counts from its request, however late the confirmation arrives',
    seeds: 5,
    settings: SOLE,
    run: (stage) => {
      const { network, queue } = stage.cluster;
      const hot = new HotKey(stage);
      queue.runFor(RENEWAL_MS);
      let frames = 0;
      network.interfere = (passage) => (isRevocation(passage) ? { delayMs: LATE_MS, drop: frames++ > 0 } : undefined);
      hot.read();
      stage.demand(
        stage.cluster.runUntil(() => frames > 0, RENEWAL_MS),
        'the lease was not renewed',
      );
      hot.write();
      hot.demandNew();
    },
  },
  {
    name: 'a-revocation-overtakes-its-grant',
    promise: 'a grant that arrives after its revocation fills no entry',
    seeds: 5,
    settings: REPLICATED,
    run: (stage) => {
      const { network, queue } = stage.cluster;
      const hot = new HotKey(stage);
      const key = `{${hot.key}}other`;
      network.interfere = (passage) =>
        isToHolder(passage) && !isRevocation(passage) ? { delayMs: RENEWAL_MS } : undefined;
      // The second read asks for a lease.
      hot.read(key);
      hot.read(key);
      queue.runFor(10);
      hot.write(set(key, 'new'));
      const { leaseWaits } = stage.cluster.machine(PRIMARY).storageNode!.statistics;
      stage.demand(leaseWaits > 0, 'the key had no lease');
      queue.runFor(RENEWAL_MS);
      hot.demandNew(key);
    },
  },
  ...forBothFactors({
    name: 'a-drained-primary-revokes-first',
    promise: 'a successor changes a hot key only after the leases of the old primary have ended',
    run: (stage) => {
      const { cluster } = stage;
      const hot = new HotKey(stage);
      // The holder keeps its lease for as long as the old primary renews it, and learns of nothing else.
      cluster.network.interfere = (passage) =>
        passage.to === HOLDER && cluster.primaryOf(hot.key) !== PRIMARY ? { drop: true } : undefined;
      cluster.drainAndStop(PRIMARY);
      const reader = stage.client(HOLDER);
      const hasMoved = (): boolean => {
        if (reader.pending === 0) stage.submit(reader, get(hot.key));
        return cluster.primaryOf(hot.key) !== PRIMARY;
      };
      stage.demand(cluster.runUntil(hasMoved), 'the key does not move');
      hot.write();
      hot.demandNew();
    },
  }),
  ...forBothFactors({
    name: 'leases-outlive-a-crashed-primary',
    promise: 'after a quick restart of its primary, a hot key changes only when the earlier leases have ended',
    run: (stage) => {
      const { cluster } = stage;
      const hot = new HotKey(stage);
      hot.deafen();
      cluster.crash(PRIMARY);
      cluster.machine(PRIMARY).start();
      const successor = (): boolean =>
        cluster.of('storage-node').some((node) => node.storageNode?.ownership.isServing(cluster.partitionOf(hot.key)));
      stage.demand(cluster.runUntil(successor), 'no node serves the key');
      hot.write();
      hot.demandNew();
    },
  }),
];
