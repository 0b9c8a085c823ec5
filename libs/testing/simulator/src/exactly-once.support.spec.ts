import { replyLength } from '#libs/protocol/resp';
import { CountedWrites, type Pipeline } from '../../../../test/support/counted-writes.js';
import { SimConnection } from './sim-connection.js';
import { Stage } from './stage.js';

const NODES = ['st1', 'st2', 'st3'];
export const LIMIT_MS = 300_000;
const HOUR_MS = 3_600_000;
export const SETTINGS = {
  lateStorageNodes: 0,
  partitionCount: 8,
  replicas: 3,
  storageSync: 'always',
  maxPauseMs: 8_000,
} as const;

export const FAULTS = {
  kill(world: World, node: string) {
    world.cluster.crash(node);
    world.wait(world.cluster.rng.pick([50, 1_500]));
    world.cluster.machine(node).start();
  },
  freeze(world: World, node: string) {
    world.cluster.machine(node).process.pause(world.cluster.rng.pick([500, 1_500]));
  },
  /** The node keeps executing commands that reach no replica, and later returns with them. */
  mute({ cluster }: World, node: string) {
    cluster.network.interfere = ({ from }) => ({ drop: from === node });
    cluster.queue.after(1_500, () => (cluster.network.interfere = undefined));
  },
  /** The replicas get the writes, and the gateways no replies. */
  killAfterReplicating(world: World, node: string) {
    world.cluster.network.interfere = ({ from, to }) => ({ drop: from === node && to.startsWith('gw') });
    world.wait(10);
    world.cluster.network.interfere = undefined;
    FAULTS.kill(world, node);
  },
  reconnect({ cluster }: World, node: string) {
    const machine = cluster.machine(cluster.rng.pick([node, 'gw1']));
    machine.disconnect();
    cluster.queue.after(30, () => machine.reconnect());
  },
  loseFrames({ cluster }: World) {
    cluster.network.quality.dropRate = 0.2;
    cluster.queue.after(10, () => (cluster.network.quality.dropRate = 0));
  },
};

export class World extends Stage {
  unanswered = 0;

  wait(ms: number) {
    this.cluster.runUntil(() => false, ms);
  }

  settle() {
    this.demand(
      this.cluster.runUntil(() => this.unanswered === 0, 20_000),
      'a pipeline has no replies',
    );
  }

  /** Returns a function that sends a pipeline. Several may be in flight. */
  open(gateway: string, port: number) {
    const { process, sockets } = this.cluster.machine(gateway);
    const [pipelines, replies]: [Pipeline[], Uint8Array[]] = [[], []];
    let input = Buffer.alloc(0);
    const onBytes = (bytes: Uint8Array) => {
      input = Buffer.concat([input, bytes]);
      for (
        let length;
        input.length > 0 && (length = replyLength(input, 0, input.length)) > 0;
        input = input.subarray(length)
      ) {
        const isPush = input[0] === 0x3e;
        if (isPush || replies.push(input.subarray(0, length)) < pipelines[0].count) continue;
        pipelines.shift().check(replies.splice(0));
        this.unanswered--;
      }
    };
    const onClosed = () => this.cluster.find('a connection was closed');
    const connection = new SimConnection(process, sockets, this.cluster.rng.fork(`raw ${port}`), port, {
      onBytes,
      onClosed,
    });
    return (pipeline: Pipeline) => {
      this.unanswered++;
      pipelines.push(pipeline);
      connection.send(new Uint8Array(pipeline.bytes));
    };
  }
}

export function run(
  seed: number,
  consistency: 'ONE' | 'QUORUM',
  { faults = Object.values(FAULTS), sabotage = {}, clocks = 'right' } = {},
) {
  const world = new World(
    seed,
    { ...SETTINGS, consistency, tuning: { checkpointBytes: 200_000, retentionBytes: 400_000, backlogBytes: 400_000 } },
    sabotage,
  );
  const { cluster } = world;
  const setClock = (machine: string, hours: number) => cluster.machine(machine).setWallOffset(hours * HOUR_MS);
  const stepClock = () => setClock(cluster.rng.pick([...NODES, 'gw1']), cluster.rng.pick([-5, -1, 0, 1, 5]));
  if (clocks === 'ahead' || clocks === 'behind') setClock('st2', clocks === 'ahead' ? 1 : -1);
  world.form();
  const clients = ['gw1', 'gw1', 'gw2', 'gw2'].map((gateway, i) => ({
    writes: new CountedWrites(`c${i}`, consistency === 'ONE', i === 3),
    send: world.open(gateway, i + 1),
  }));
  const sendAll = (kind: 'first' | 'next' | 'last') => clients.forEach(({ writes, send }) => send(writes[kind]()));
  const check = ([reply]) => world.demand(String(reply) === '+OK\r\n', String(reply));
  if (consistency === 'ONE')
    clients[0].send({ bytes: Buffer.from('STORE ALTER default CONFLICTS merge\r\n'), count: 1, check });
  world.wait(1_000);
  sendAll('first');
  world.settle();
  for (const [index, fault] of faults.entries()) {
    // A new connection has yet to show that it pipelines writes.
    clients[3].send = world.open('gw2', 10 + index);
    for (const ms of [0, 0.5, 1, 1.5, 2, 2.5, 3, 5, 12, 40, 700]) cluster.queue.after(ms, () => sendAll('next'));
    world.wait(cluster.rng.between(0.5, 3));
    if (clocks === 'stepping') for (const ms of [5, 300]) cluster.queue.after(ms, stepClock);
    fault(world, cluster.rng.pick(NODES));
    world.wait(4_000);
    world.settle();
  }
  sendAll('last');
  world.settle();
  return [...cluster.findings, ...clients.flatMap(({ writes }) => writes.problems)];
}

export function testKillsWithWrongClock(clocks: 'ahead' | 'behind'): void {
  it(
    `take effect once through the kill of each node, with one node's clock an hour ${clocks}`,
    () => {
      const faults = NODES.map((node) => (world: World) => FAULTS.killAfterReplicating(world, node));
      expect(run(1, 'QUORUM', { faults, clocks })).toEqual([]);
    },
    LIMIT_MS,
  );
}
