// Clients change their own keys while a simulated cluster has faults. The backup of a random moment must have, for each client, a
// state that its plain model had at that moment.
import { isDeepStrictEqual } from 'node:util';
import { type SimRng, TransactionClient } from '#libs/testing/simulator';
import { type Contents, PastCluster } from './past-cluster.support.spec.js';

const SKEW_MS = 30;

/** A state is possible from the time at which its write was sent, until the next write was acknowledged. */
interface State {
  readonly contents: Contents;
  /** The keys that its write names. */
  readonly keys: string[];
  readonly fromMs: number;
  untilMs: number;
}

/** Returns a command, and applies it to the model. */
function drawCommand(rng: SimRng, prefix: string, model: Contents): string[] {
  const [text, other] = [0, 1].map(() => `${prefix}text${rng.below(4)}`);
  const [list, target] = [0, 1].map(() => `${prefix}{${prefix}}list${rng.below(2)}`);
  const word = `${rng.below(1e6)}`.repeat(rng.pick([1, 1, 20, 20, 20, 800]));
  const elements = Array.from({ length: rng.pick([1, 1, 3, 3, 120]) }, () =>
    `element-${rng.below(1e9)}`.padEnd(40, '.'),
  );
  const choice = rng.below(8);
  if (choice === 0) return ((model[text] = (model[text] ?? '') + word), ['APPEND', text, word]);
  if (choice === 1) return ((model[text] = model[other] = word), ['MSET', text, word, other, word]);
  if (choice === 2) return (delete model[text], delete model[list], ['DEL', text, list]);
  if (choice <= 4) return ((model[list] = [...(model[list] ?? []), ...elements]), ['RPUSH', list, ...elements]);
  if (choice === 5 && model[list]?.length > 1) return ((model[list] = model[list].slice(1)), ['LPOP', list]);
  if (choice === 6 && list in model && list !== target)
    return ((model[target] = model[list]), delete model[list], ['RENAME', list, target]);
  return ((model[text] = word), ['SET', text, word]);
}

/** Clocks that differ can include a write without an earlier one in another partition, but never a part of a write. */
function consistsOfWholeWrites(found: Contents, states: readonly State[]): boolean {
  const writes = states.slice(1).map(({ contents, keys }) => keys.map((key) => [key, contents[key]]));
  const outcomes = writes.reduce(
    (all, write) => all.flatMap((each) => [each, { ...each, ...Object.fromEntries(write) }]),
    [states[0].contents],
  );
  return outcomes.some((each) => isDeepStrictEqual(JSON.parse(JSON.stringify(each)), found));
}

class Writers {
  /** The states of each client, by its store, database and prefix. */
  readonly all: { place: string; prefix: string; states: State[] }[] = [];

  constructor(private readonly world: PastCluster) {}

  /** After a write with an unknown outcome, another client with new keys takes over. */
  start(store: string, database: number): void {
    const { world } = this;
    const prefix = `c:${this.all.length}:`;
    const rng = world.cluster.rng.fork(prefix);
    const states: State[] = [{ contents: {}, keys: [], fromMs: 0, untilMs: Infinity }];
    this.all.push({ place: `${store} ${database} `, prefix, states });
    const client = new TransactionClient(world.connect(), (finding) => world.cluster.find(finding));
    const write = (): void => {
      const contents = { ...states.at(-1).contents };
      const commands = Array.from({ length: rng.pick([1, 3]) }, () => drawCommand(rng, prefix, contents));
      states.push({
        contents,
        keys: commands.flat().filter((word) => word.startsWith(prefix)),
        fromMs: world.nowMs,
        untilMs: Infinity,
      });
      const done = (outcome: string): void => {
        if (outcome === 'unknown') return this.start(store, database);
        if (outcome === 'failed') states.pop();
        else states.at(-2).untilMs = world.nowMs;
        world.cluster.queue.after(rng.between(0, 100), write);
      };
      if (commands.length > 1) client.multi(commands, done);
      else client.command(commands[0], done);
    };
    client.command(['SELECT', store === 'default' ? `${database}` : store], write);
  }

  /** Returns the clients whose keys in the backup are in no state of that time. */
  wrongIn(backup: Contents, atMs: number, marginMs: number): string[] {
    const wrong = this.all.filter(({ place, prefix, states }) => {
      const own = Object.entries(backup).filter(([name]) => name.startsWith(place + prefix));
      const found = Object.fromEntries(own.map(([name, value]) => [name.slice(place.length), value]));
      const possible = states.filter(({ fromMs, untilMs }) => fromMs - marginMs <= atMs && atMs <= untilMs + marginMs);
      return marginMs > 1
        ? !consistsOfWholeWrites(found, possible)
        : !possible.some(({ contents }) => isDeepStrictEqual(contents, found));
    });
    return wrong.map(({ place, prefix }) => place + prefix);
  }
}

const NODES = ['st1', 'st2', 'st3'];
export const SCENARIOS: Record<string, { settings?: object; marginMs?: number; run(world: PastCluster): void }> = {
  'a primary that is cut off, and a crash': {
    run(world) {
      const { cluster } = world;
      const [muted, killed] = [cluster.rng.pick(NODES), cluster.rng.pick(NODES)];
      cluster.network.interfere = ({ from }) => ({ drop: from === muted });
      world.wait(1_500);
      cluster.network.interfere = undefined;
      world.wait(1_000);
      cluster.crash(killed);
      world.wait(1_200);
      cluster.machine(killed).start();
    },
  },
  'clocks that differ': {
    marginMs: 2 * SKEW_MS,
    settings: { replicas: 1, storageSync: 'always' },
    run(world) {
      for (const [i, node] of NODES.entries()) world.cluster.machine(node).setWallOffset(i * SKEW_MS);
      world.wait(1_500);
    },
  },
  'moves of partitions with one owner': {
    settings: { replicas: 1, storageNodes: 1, lateStorageNodes: 2 },
    run(world) {
      for (const node of ['st2', 'st3']) world.cluster.machine(node).start();
      expect(world.cluster.runUntil(() => world.cluster.moves >= 2)).toBe(true);
    },
  },
  'a raised factor and gathered prefixes': {
    settings: { firstReplicas: 1 },
    run(world) {
      world.call('STORE ALTER default TOGETHER c:');
      world.wait(300);
      world.call('STORE ALTER default REPLICAS 3');
      expect(world.cluster.runUntil(() => world.cluster.invariants.durableTable.stores[0].replicas === 3)).toBe(true);
    },
  },
};

export async function expectModelAtMoments(name: string, seed: number, moments: number): Promise<void> {
  const { settings, run, marginMs = 1 } = SCENARIOS[name];
  const world = new PastCluster(seed, settings);
  try {
    world.call('STORE CREATE second REPLICAS 1 CONSISTENCY QUORUM POLICY noeviction MAXMEMORY 1mb');
    const writers = new Writers(world);
    const fromMs = world.nowMs;
    for (const database of [0, 0, 3]) writers.start('default', database);
    writers.start('second', 0);
    world.wait(300);
    run(world);
    world.wait(400);
    // The clients are still writing.
    world.copyFolders();
    const sizes = [];
    // Most moments are just after a write was sent, when a transaction may be in doubt.
    const sent = writers.all.flatMap(({ states }) => states.map((state) => state.fromMs));
    const times = sent.filter((ms) => ms > fromMs && ms < world.nowMs - 150);
    for (let i = 0; i < moments; i++) {
      const atMs = world.cluster.rng.pick(times) + world.cluster.rng.below(12 + marginMs);
      const backup = await world.backup(atMs);
      expect([atMs - fromMs, writers.wrongIn(backup, atMs, marginMs)]).toEqual([atMs - fromMs, []]);
      sizes.push(Object.keys(backup).length);
    }
    expect(Math.max(...sizes)).toBeGreaterThan(8);
    expect(world.cluster.findings).toEqual([]);
  } finally {
    world.remove();
  }
}
