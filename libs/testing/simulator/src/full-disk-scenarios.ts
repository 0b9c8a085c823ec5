/** Three replicas whose disks fill: all at once, most of them, or one long before the others. */
import { utf8Text } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import type { ClusterSettings } from './cluster-settings.js';
import type { SimClient } from './sim-client.js';
import type { Scenario, Stage } from './stage.js';

const KIB = 1024;
const NODES = ['st1', 'st2', 'st3'];
const KEYS = Array.from({ length: 40 }, (_, i) => `kept:${i}`);
/** Writes of 1 KiB that exceed a node's reserve and ballast. */
const MANY_WRITES = 200;
const SETTLING_MS = 3_000;
/** Longer than the log's longest pause between two attempts. */
const RECOVERY_MS = 7_000;
const SETTINGS: Partial<ClusterSettings> = {
  storageNodes: 3,
  lateStorageNodes: 0,
  replicas: 3,
  consistency: 'QUORUM',
  storageSync: 'always',
  volumeBytes: 1024 * KIB,
};

export const FULL_DISK_SCENARIOS: readonly Scenario[] = [
  {
    name: 'all-disks-fill-at-once',
    promise: 'without a free byte on any disk, reads continue through a failover and a restart, and writes are refused',
    seeds: 1,
    settings: SETTINGS,
    run: (stage) => {
      const play = new FullDiskPlay(stage);
      play.fill([...stage.cluster.machines.keys()]);
      play.demandWrites('MISCONF');
      play.crash('st1');
      play.demandReads('QUORUM');
      play.start('st1');
      play.crash('st2');
      play.demandReads('QUORUM');
      play.demandWrites('MISCONF');
      play.demandRecovery();
    },
  },
  {
    name: 'most-disks-fill',
    promise: 'a primary with free space stops writing before its full replicas lose the space to take over',
    seeds: 1,
    settings: SETTINGS,
    run: (stage) => {
      const play = new FullDiskPlay(stage);
      play.fill(['st1', 'st2']);
      stage.demand(play.writeMuch() === 0, 'writes were accepted');
      play.crash('st3');
      play.demandReads('QUORUM');
      play.demandRecovery();
    },
  },
  ...(['ONE', 'QUORUM'] as const).map((consistency): Scenario => ({
    name: `one-disk-fills-long-before-the-others-at-${consistency.toLowerCase()}`,
    promise: 'writes continue beside a full node, and reads at ONE continue after the loss of a second node',
    seeds: 2,
    settings: { ...SETTINGS, consistency },
    run: (stage) => {
      const play = new FullDiskPlay(stage);
      play.fill(['st1']);
      stage.demand(play.writeMuch() === MANY_WRITES, 'writes were refused');
      play.fill(stage.seed % 2 === 0 ? NODES : ['st1']);
      play.crash('st2');
      stage.demand(play.run('CLUSTER', 'FORGET', 'st2') !== 'OK', 'a node was forgotten beside an exhausted one');
      play.demandReads('ONE');
      const reply = play.run('CONSISTENCY', 'QUORUM', 'SET', 'other', 'v');
      stage.demand(reply === 'MISCONF' || reply === 'TIMEOUT', `a write that one node has got ${reply}`);
      play.demandRecovery();
    },
  })),
];

/** A formed cluster in which each of `KEYS` has its name as its value. */
class FullDiskPlay {
  private readonly client: SimClient;

  constructor(private readonly stage: Stage) {
    stage.form();
    this.client = stage.client();
    this.demandWrites('OK');
  }

  /** Returns the reply as text, or the code of its error. */
  run(...words: string[]): string {
    const { reply } = this.stage.ask(this.client, { words, steps: [], keepsReply: true });
    if (reply instanceof RespError) return reply.code;
    return reply instanceof Uint8Array ? utf8Text(reply) : String(reply);
  }

  fill(names: readonly string[]): void {
    const { cluster } = this.stage;
    for (const name of names) cluster.machine(name).storage.volume?.fill(0);
    cluster.queue.runFor(SETTLING_MS);
  }

  crash(name: string): void {
    this.stage.cluster.crash(name);
    this.stage.cluster.queue.runFor(SETTLING_MS);
  }

  start(name: string): void {
    this.stage.cluster.machine(name).start();
    this.stage.cluster.queue.runFor(SETTLING_MS);
  }

  /** Returns the number of accepted writes. */
  writeMuch(): number {
    const replies = Array.from({ length: MANY_WRITES }, (_, i) => this.run('SET', `bulk:${i}`, 'x'.repeat(KIB)));
    return replies.filter((reply) => reply === 'OK').length;
  }

  demandWrites(expected: string): void {
    const wrong = KEYS.map((key) => this.run('SET', key, key)).filter((reply) => reply !== expected);
    this.stage.demand(wrong.length === 0, `${wrong.length} writes got ${wrong[0]} instead of ${expected}`);
  }

  demandReads(level: 'ONE' | 'QUORUM'): void {
    const wrong = KEYS.map((key) => this.run('CONSISTENCY', level, 'GET', key)).filter((reply, i) => reply !== KEYS[i]);
    this.stage.demand(wrong.length === 0, `${wrong.length} reads at ${level} got ${wrong[0]}`);
  }

  /** Frees all disks. A node that is down stays down. */
  demandRecovery(): void {
    const { cluster } = this.stage;
    for (const { storage } of cluster.machines.values()) storage.volume?.empty();
    cluster.queue.runFor(RECOVERY_MS);
    this.demandReads('QUORUM');
    this.demandWrites('OK');
    const hasRestarted = cluster.of('coordinator').some(({ incarnations }) => incarnations > 1);
    this.stage.demand(!hasRestarted, 'a coordinator exited');
  }
}
