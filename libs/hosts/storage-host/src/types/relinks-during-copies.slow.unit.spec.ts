// Large collections are renamed between any two steps of a checkpoint, a snapshot and a move. The receiver then crashes
// and replays its log. Each scenario also runs with a mutant that ignores the copy, which must lose a collection.
import { EVENT_KINDS, EventReader } from '#libs/data/events';
import { groupOf } from '#libs/durability/replication';
import { SeededRng } from '#libs/testing/test-ports';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { contents, PARTITION } from './collections.support.spec.js';
import { CHUNK_BYTES, CONTRACT_TYPES, ContractRig, NODES, textOf } from './contract-rig.support.spec.js';

const [HASH] = CONTRACT_TYPES;
const GROUP = groupOf(PARTITION, 3);
const COLLECTIONS = 5;
const ELEMENTS = 140;
const MAX_RENAMES = 40;
const SEEDS = Array.from({ length: explorationSize({ short: 2, long: 100 }) }, (_, i) => i + 1);

/** Renames collections of all types at random, to new keys and over keys that have just been written. */
class Renamer {
  readonly rig: ContractRig;
  renames = 0;
  relinks = 0;
  private readonly rng: SeededRng;
  private readonly keys: string[];
  private readonly gateway;
  private lastId = 1_000_000;

  constructor(seed: number, nodes: readonly string[]) {
    const rig = new ContractRig(HASH, 1, nodes, nodes === NODES ? { replicas: 3 } : {});
    this.rig = rig;
    this.rng = new SeededRng(seed);
    this.gateway = rig.bench.gateway('s1', 1, 'renamer');
    this.keys = Array.from({ length: COLLECTIONS }, () => this.newKey());
    const ids = Array.from({ length: ELEMENTS }, (_, i) => i + 1);
    for (const index of this.keys.keys()) rig.run(...this.add(index, ids));
    rig.host('s1').onEvents = ({ writer, length }) => {
      const reader = new EventReader();
      for (reader.open(writer.buffer, 0, length); reader.advance();) {
        if (reader.kind === EVENT_KINDS.collectionRelinked) this.relinks++;
      }
    };
  }

  rename(): void {
    const { rng, keys, gateway } = this;
    if (++this.renames > MAX_RENAMES) return;
    const index = rng.nextU32() % COLLECTIONS;
    const [from, to] = [keys[index], this.newKey()];
    const before = this.add(index, [++this.lastId]);
    keys[index] = to;
    const commands = [...before, ['set', to, 'old'], ['rename', from, to], ...this.add(index, [++this.lastId])];
    if (rng.nextU32() % 2 === 0) commands.push(['set', from, textOf(this.lastId)]);
    gateway.post(...commands);
  }

  /** Renames after each timer and each chunk while a node copies the partition. */
  renameDuring(node: string, isDone: () => boolean): void {
    const { rig } = this;
    const { network, time } = rig.bench;
    const isCopying = (): boolean => rig.store(node).copies['copies'].size > 0 && !isDone();
    network.rule = ({ payload }) => {
      if (payload.length >= CHUNK_BYTES && payload.length < 2 * CHUNK_BYTES && isCopying()) this.rename();
      return 'deliver';
    };
    time.afterEach = () => {
      network.settle();
      if (isCopying()) this.rename();
      network.settle();
    };
    rig.waitUntil(isDone);
    network.rule = () => 'deliver';
    time.afterEach = () => network.settle();
    network.settle();
    expect(this.renames).toBeGreaterThan(2);
  }

  /** The collections in a node's memory, and the number of its keys. */
  state(node: string) {
    const { rig } = this;
    const elements = this.keys.map(
      (key) => (contents(rig.store(node), key) as { elements: unknown[] }).elements.length,
    );
    return { elements, states: this.keys.map((key) => rig.state(node, key)), count: rig.store(node).count(PARTITION) };
  }

  private add(index: number, ids: readonly number[]): string[][] {
    return CONTRACT_TYPES[index + 1].add(ids).map(([name, ...rest]) => [name, this.keys[index], ...rest]);
  }

  private newKey(): string {
    return `{${this.rig.key}}${this.rng.nextU32()}`;
  }
}

function ignoreCopies(rig: ContractRig, node: string): void {
  rig.store(node).copies.of = () => [];
}

function checkpoint(node: string, nodes: readonly string[]) {
  return (seed: number, isMutant: boolean) => {
    const renamer = new Renamer(seed, nodes);
    const { rig } = renamer;
    if (isMutant) ignoreCopies(rig, node);
    const { checkpoints } = rig.host(node).persistence.log;
    checkpoints.request();
    renamer.renameDuring(node, () => checkpoints.stats(0).saves > 0);
    const expected = renamer.state('s1');
    rig.restart(node);
    return { renamer, expected, found: [renamer.state(node)] };
  };
}

function snapshot(seed: number, isMutant: boolean) {
  const renamer = new Renamer(seed, NODES);
  const { rig } = renamer;
  const { link } = rig.host('s1').replication.links.links.get('s2');
  rig.waitUntil(() => link.hasCaughtUp(GROUP));
  if (isMutant) ignoreCopies(rig, 's1');
  link.resendSnapshot(GROUP);
  renamer.renameDuring('s1', () => link['catchUp'].snapshotsBegun > 0 && link.hasCaughtUp(GROUP));
  const [expected, received] = [renamer.state('s1'), renamer.state('s2')];
  rig.restart('s2');
  return { renamer, expected, found: [received, renamer.state('s2')] };
}

function move(seed: number, isMutant: boolean) {
  const renamer = new Renamer(seed, ['s1', 's2']);
  const { rig } = renamer;
  if (isMutant) ignoreCopies(rig, 's1');
  rig.bench.time.after(10, () => {
    rig.bench.plan(PARTITION, { movingTo: 's2', moveId: 77 });
    rig.bench.publishTable();
  });
  renamer.renameDuring('s1', () => !rig.host('s1').ownership.isServing(PARTITION));
  const expected = renamer.state('s1');
  rig.lead('s2', { movingTo: undefined });
  const received = renamer.state('s2');
  rig.restart('s2');
  return { renamer, expected, found: [received, renamer.state('s2')] };
}

describe.each([
  ["a primary's checkpoint", checkpoint('s1', ['s1']), false],
  ["a replica's checkpoint", checkpoint('s2', NODES), true],
  ['a snapshot', snapshot, false],
  ['a move', move, false],
])('renames during %s', (_what, scenario, isRelinked) => {
  it.each(SEEDS)('lose nothing, with seed %i', (seed) => {
    const { renamer, expected, found } = scenario(seed, false);
    expect(Math.min(...expected.elements)).toBeGreaterThanOrEqual(ELEMENTS);
    for (const state of found) expect(state).toEqual(expected);
    expect(renamer.relinks === Math.min(renamer.renames, MAX_RENAMES)).toBe(isRelinked);
    expect(renamer.rig.store('s1').copies.of(PARTITION)).toEqual([]);
  });

  it('lose a collection if they relink without regard to the copy', () => {
    const { expected, found } = scenario(1, true);
    expect(Math.min(...expected.elements)).toBeGreaterThanOrEqual(ELEMENTS);
    expect(Math.min(...found[0].elements)).toBeLessThan(ELEMENTS);
  });
});

describe("renames that exceed the bound on a replica's checkpoint", () => {
  function abandoned() {
    const renamer = new Renamer(1, NODES);
    const { rig } = renamer;
    const { checkpoints } = rig.host('s2').persistence.log;
    // Less than one collection.
    checkpoints.maxRelinkedBytes = 4 * 1024;
    checkpoints.request();
    const { time, network } = rig.bench;
    time.afterEach = () => {
      network.settle();
      if (rig.store('s2').copies.of(PARTITION).length > 0) renamer.rename();
      network.settle();
    };
    rig.waitUntil(() => !checkpoints.stats(0).isSaving);
    time.afterEach = () => network.settle();
    expect(renamer.relinks).toBeGreaterThan(0);
    expect(checkpoints.stats(0)).toMatchObject({ saves: 0, lastSaveFailed: true });
    return { renamer, rig, checkpoints };
  }

  it('make it give up with a warning and release its copies, and the log still has everything', () => {
    const { renamer, rig } = abandoned();
    const warning = rig.bench.logger.lines.find(({ message }) => message === 'a checkpoint could not be written');
    expect(warning?.fields.error.message).toContain('too many large collections were renamed');
    expect(rig.store('s2').copies.of(PARTITION)).toEqual([]);
    expect(rig.collections('s2').frozenCount).toBe(0);
    rig.restart('s2');
    expect(renamer.state('s2')).toEqual(renamer.state('s1'));
  });

  it('do not affect the next checkpoint', () => {
    const { renamer, rig, checkpoints } = abandoned();
    checkpoints.request();
    rig.waitUntil(() => checkpoints.stats(0).saves > 0);
    rig.restart('s2');
    expect(renamer.state('s2')).toEqual(renamer.state('s1'));
  });
});
