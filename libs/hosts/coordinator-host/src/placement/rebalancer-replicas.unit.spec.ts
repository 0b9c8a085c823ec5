import {
  EMPTY_CLUSTER_STATE,
  decide,
  evolve,
  storeFromPreset,
  type ClusterCommand,
  type ClusterEvent,
  type ClusterState,
  type ClusterTable,
  type TableNode,
} from '#libs/control/cluster';
import { analyse, place, plannedOwners } from '#libs/control/ring';
import type { OwnerLags, Step } from './rebalance-steps.js';
import { Rebalancer } from './rebalancer.js';

const node = (nodeId: string, zone = '', weight = 1): TableNode => ({
  nodeId,
  role: 'storage-node',
  incarnation: 1,
  softwareVersion: '',
  endpoints: { host: 'h', respPort: 0, httpPort: 0, adminPort: 0 },
  zone,
  weight,
  status: 'up',
  replicates: true,
});
const many = (count: number): TableNode[] => Array.from({ length: count }, (_, i) => node(`n${i}`));

const store = (replicas: number, id = 0) => ({
  id,
  ...storeFromPreset('general', { name: id === 0 ? 'default' : `s${id}`, replicas }),
});

/** Placed as a new cluster is. */
function formed(nodes: readonly TableNode[], partitionCount: number, ...factors: number[]): ClusterState {
  const indexOf = new Map(nodes.map(({ nodeId }, index) => [nodeId, index]));
  const placement = place({
    partitionCount,
    nodes: nodes.map(({ nodeId, zone, weight }) => ({ id: nodeId, zone, weight })),
    replicationFactor: Math.max(...factors),
  });
  return evolve(EMPTY_CLUSTER_STATE, {
    type: 'ClusterFormed',
    clusterId: 'c',
    clusterName: 'c',
    hashSeed: 0,
    nodes,
    owners: placement.map((ids) => ids.map((id) => indexOf.get(id) as number)),
    stores: factors.map(store),
  });
}

const tableOf = ({ table }: ClusterState): ClusterTable => table as ClusterTable;
const after = (state: ClusterState, ...events: ClusterEvent[]): ClusterState => events.reduce(evolve, state);
const joined = (state: ClusterState, ...nodes: TableNode[]): ClusterState =>
  after(state, ...nodes.map((each): ClusterEvent => ({ type: 'NodeJoined', node: each })));
const down = (state: ClusterState, nodeId: string): ClusterState =>
  apply(state, { type: 'DeclareDown', nodeId, promotes: true });

function apply(state: ClusterState, command: ClusterCommand): ClusterState {
  const decision = decide(state, command);
  if (!decision.ok) throw new Error(decision.reason);
  return decision.events.reduce(evolve, state);
}

const ALL_WELL: OwnerLags = {
  isServed: () => true,
  isInSync: () => true,
  unfitNodes: () => new Set(),
  isStopping: () => false,
};

function ask(rebalancer: Rebalancer, state: ClusterState, lost: readonly string[] = [], limit = 16): readonly Step[] {
  const isLost = (nodeId: string): boolean => lost.includes(nodeId);
  return rebalancer.next(state, tableOf(state), { moves: limit, changes: limit, onlyDraining: false, isLost });
}

/** Carries a step out as far as its report, and the report that the new epoch is served. */
function take(state: ClusterState, step: Step): ClusterState {
  const { partition } = step;
  let next: ClusterState;
  if (step.kind === 'move') {
    const { nodes, partitions } = tableOf(state);
    const source = nodes[partitions[partition].primary].nodeId;
    next = apply(state, { type: 'StartMove', partition, target: step.target, replaces: step.replaces });
    next = after(next, { type: 'PartitionMoved', partition, source, target: step.target });
  } else if (step.kind === 'remove') next = apply(state, { type: 'RemoveOwner', partition, nodeId: step.nodeId });
  else next = apply(state, { type: 'HandBack', partition, epoch: step.epoch, primary: step.primary });
  const { epoch, outgoing } = tableOf(next).partitions[partition];
  return outgoing.length === 0 ? next : after(next, { type: 'EpochServed', partition, epoch });
}

interface Settled {
  readonly state: ClusterState;
  readonly taken: Readonly<Record<Step['kind'], number>>;
}

function settle(rebalancer: Rebalancer, from: ClusterState, lost: readonly string[] = []): Settled {
  const taken = { move: 0, remove: 0, 'hand-back': 0 };
  let state = from;
  for (let rounds = 0; rounds < 2000; rounds++) {
    const steps = ask(rebalancer, state, lost);
    if (steps.length === 0) return { state, taken };
    expect(new Set(steps.map(({ partition }) => partition)).size).toBe(steps.length);
    for (const step of steps) taken[step.kind]++;
    state = steps.reduce(take, state);
  }
  throw new Error('it does not come to an end');
}

/** By node. */
const primaries = (state: ClusterState): readonly number[] =>
  tableOf(state).nodes.map((_, node) => tableOf(state).partitions.filter(({ primary }) => primary === node).length);

const holders = ({ nodes }: ClusterTable): { id: string; weight: number; zone: string }[] =>
  nodes.filter(({ status }) => status !== 'down').map(({ nodeId, weight, zone }) => ({ id: nodeId, weight, zone }));

/** Copies and primaries of every node that is up are its share, within one. */
function expectEven(table: ClusterTable, replicaCount: number): void {
  const { partitions } = table;
  expect(partitions.every(({ owners }) => owners.length === replicaCount)).toBe(true);
  const nodes = holders(table);
  const weights = nodes.reduce((sum, { weight }) => sum + weight, 0);
  for (const [index, load] of analyse(plannedOwners(table), nodes).nodes.entries()) {
    expect(Math.abs(load.partitions - load.share)).toBeLessThanOrEqual(1);
    expect(Math.abs(load.primaries - (partitions.length * nodes[index].weight) / weights)).toBeLessThanOrEqual(1);
  }
}

describe('the rebalancer, with several copies', () => {
  it('plans nothing where everything lies as it should', () => {
    expect(ask(new Rebalancer(ALL_WELL), formed(many(5), 64, 3))).toEqual([]);
  });

  it('spreads 256 partitions over 4 to 14 nodes as they join, and over fewer as they are lost', () => {
    const rebalancer = new Rebalancer(ALL_WELL);
    let state = formed(many(4), 256, 3);
    for (let count = 5; count <= 14; count++) {
      const { state: next, taken } = settle(rebalancer, joined(state, node(`n${count - 1}`)));
      expectEven(tableOf(next), 3);
      expect(taken.move).toBeLessThanOrEqual(Math.ceil((1.25 * 256 * 3) / count));
      expect(taken.remove).toBe(0);
      state = next;
    }
    const lost: string[] = [];
    for (let count = 13; count >= 10; count--) {
      lost.push(`n${count}`);
      const { state: next, taken } = settle(rebalancer, down(state, `n${count}`), lost);
      expectEven(tableOf(next), 3);
      expect(taken.move).toBeLessThanOrEqual(Math.ceil((1.25 * 256 * 3) / (count + 1)) + 1);
      state = next;
    }
  });

  it('does the same for 100 nodes and 2,048 partitions', () => {
    const rebalancer = new Rebalancer(ALL_WELL);
    const full = formed(many(99), 2048, 3);
    const grown = settle(rebalancer, joined(full, node('late')));
    expectEven(tableOf(grown.state), 3);
    expect(grown.taken.move).toBeLessThanOrEqual(Math.ceil((1.25 * 2048 * 3) / 100));
    const shrunk = settle(rebalancer, down(grown.state, 'n7'), ['n7']);
    expectEven(tableOf(shrunk.state), 3);
    expect(shrunk.taken.move).toBeLessThanOrEqual(Math.ceil((1.25 * 2048 * 3) / 100) + 1);
  });

  it('follows weights and zones', () => {
    const zones = ['a', 'b', 'c'].flatMap((zone) => [node(`${zone}1`, zone), node(`${zone}2`, zone, 2)]);
    const { state } = settle(new Rebalancer(ALL_WELL), joined(formed(zones.slice(0, 5), 128, 3), zones[5]));
    const table = tableOf(state);
    expectEven(table, 3);
    const zoneOf = (owner: number): string => table.nodes[owner].zone;
    expect(table.partitions.every(({ owners }) => new Set(owners.map(zoneOf)).size === 3)).toBe(true);
  });

  it('makes copies where there are too few before it moves others, and hands primaries back last', () => {
    const two = formed(many(2), 32, 2);
    const more = after(two, { type: 'StoreAltered', store: store(3), requestId: '' });
    const rebalancer = new Rebalancer(ALL_WELL);
    const first = ask(rebalancer, joined(more, node('n2'), node('n3')), [], 100);
    const kinds = first.map((step) =>
      step.kind === 'move' ? (step.replaces === '' ? 'added' : 'replaced') : step.kind,
    );
    expect(kinds.lastIndexOf('added')).toBe(31);
    const { state, taken } = settle(rebalancer, joined(more, node('n2'), node('n3')));
    expectEven(tableOf(state), 3);
    expect(taken.remove).toBe(0);
  });

  it('gets draining nodes rid of their places first', () => {
    const state = joined(formed(many(4), 64, 2), node('n4'));
    const draining = after(state, { type: 'NodeDraining', nodeId: 'n1', requestId: '' });
    const rebalancer = new Rebalancer(ALL_WELL);
    for (const step of ask(rebalancer, draining, [], 8)) expect(step).toMatchObject({ kind: 'move', replaces: 'n1' });
    const { state: drained } = settle(rebalancer, draining);
    expect(tableOf(drained).partitions.some(({ owners }) => owners.includes(1))).toBe(false);
  });

  it('gets partitions that are short of owners off a draining node also where nothing else is to move', () => {
    const more = after(formed(many(3), 60, 1), { type: 'StoreDefined', store: store(3, 1), requestId: '' });
    const draining = after(more, { type: 'NodeDraining', nodeId: 'n1', requestId: '' });
    const rebalancer = new Rebalancer(ALL_WELL);
    const terms = { moves: 9, changes: 9, onlyDraining: true, isLost: () => false };
    let state = draining;
    for (let steps = rebalancer.next(state, tableOf(state), terms); steps.length > 0;) {
      state = steps.reduce(take, state);
      steps = rebalancer.next(state, tableOf(state), terms);
    }
    expect(tableOf(state).partitions.some(({ owners }) => owners.includes(1))).toBe(false);
    expect(tableOf(state).partitions.filter(({ owners }) => owners.length === 1)).toHaveLength(40);
  });

  it('takes the last owners away where the factor falls, the primary only after another one leads', () => {
    const full = formed(many(4), 64, 3);
    const led = [0, 1, 2, 3].reduce((state, partition) => {
      const { nodes, partitions } = tableOf(state);
      const { owners, epoch } = partitions[partition];
      return apply(state, { type: 'HandBack', partition, epoch, primary: nodes[owners[2]].nodeId });
    }, full);
    const fewer = after(led, { type: 'StoreAltered', store: store(2), requestId: '' });
    const steps = ask(new Rebalancer(ALL_WELL), fewer, [], 100);
    for (const { partition, ...step } of steps.filter(({ kind }) => kind !== 'move')) {
      const { nodes } = tableOf(fewer);
      const { owners, primary, epoch } = tableOf(fewer).partitions[partition];
      const last = nodes[owners[2]].nodeId;
      if (primary === owners[2]) expect(step).toMatchObject({ kind: 'hand-back', epoch });
      else expect(step).toMatchObject({ kind: 'remove', nodeId: last });
    }
    const { state } = settle(new Rebalancer(ALL_WELL), fewer);
    expectEven(tableOf(state), 2);
    const kept = tableOf(state).partitions.filter(({ owners }, i) =>
      owners.every((owner) => tableOf(full).partitions[i].owners.slice(0, 2).includes(owner)),
    );
    expect(kept.length).toBeGreaterThan(40);
  });

  it('keeps primaries among the owners that have every store', () => {
    const mixed = formed(many(3), 48, 3, 1);
    const { state } = settle(new Rebalancer(ALL_WELL), down(mixed, 'n0'));
    const back = after(state, { type: 'NodeUp', nodeId: 'n0' });
    const { state: settled, taken } = settle(new Rebalancer(ALL_WELL), back);
    expect(taken['hand-back']).toBe(16);
    expect(tableOf(settled).partitions.every(({ owners, primary }) => primary === owners[0])).toBe(true);
  });

  it('spreads primaries evenly beside a store of one copy, on new nodes and on those that return', () => {
    const rebalancer = new Rebalancer(ALL_WELL);
    const grown = settle(rebalancer, joined(formed(many(3), 64, 3, 1), node('n3'))).state;
    expectEven(tableOf(grown), 3);
    const back = after(settle(rebalancer, down(grown, 'n1')).state, { type: 'NodeUp', nodeId: 'n1' });
    const { state, taken } = settle(rebalancer, back);
    expectEven(tableOf(state), 3);
    expect(taken).toMatchObject({ move: 0, remove: 0 });
    for (const { owners, primary } of tableOf(state).partitions) expect(primary).toBe(owners[0]);
  });

  it('empties a draining node of the only copies that it has, also where nobody is left to take its places', () => {
    const draining = after(formed(many(3), 48, 3, 1), { type: 'NodeDraining', nodeId: 'n1', requestId: '' });
    const { state, taken } = settle(new Rebalancer(ALL_WELL), draining);
    expect(tableOf(state).partitions.every(({ owners }) => owners.length === 2 && !owners.includes(1))).toBe(true);
    expect(taken).toMatchObject({ remove: 48, 'hand-back': 0 });
    // One for each partition that it was the first owner of, and what evenness asks for.
    expect(taken.move).toBeGreaterThanOrEqual(16);
    expect(taken.move).toBeLessThanOrEqual(18);
  });

  const STOPPING: OwnerLags = { ...ALL_WELL, isStopping: (nodeId) => nodeId === 'n1' };
  const stopping = (state: ClusterState): ClusterState =>
    after(state, { type: 'NodeDraining', nodeId: 'n1', requestId: '' });

  it.each([3, 5])(
    'has a node of %i that is about to stop lead no more, and keep its copies for its return',
    (count) => {
      const whole = formed(many(count), 60, 3);
      const { state, taken } = settle(new Rebalancer(STOPPING), stopping(whole));
      expect(taken).toEqual({ remove: 0, move: 0, 'hand-back': 60 / count });
      expect(primaries(state)[1]).toBe(0);
      const gone = after(state, { type: 'NodeLeft', nodeId: 'n1' });
      // Another leader has not heard why it drained.
      expect(settle(new Rebalancer(ALL_WELL), gone).taken).toEqual({ remove: 0, move: 0, 'hand-back': 0 });
      const back = after(gone, { type: 'NodeRestarted', node: { ...node('n1'), incarnation: 2 } });
      const { state: settled, taken: returned } = settle(new Rebalancer(ALL_WELL), back);
      expect(returned).toMatchObject({ remove: 0, move: 0 });
      expectEven(tableOf(settled), 3);
    },
  );

  it('gives the places of a node that has stopped to others once it is lost', () => {
    const rebalancer = new Rebalancer(STOPPING);
    const { state } = settle(rebalancer, stopping(formed(many(5), 60, 3)));
    const gone = after(state, { type: 'NodeLeft', nodeId: 'n1' });
    expect(settle(rebalancer, gone).taken.move).toBe(0);
    const { state: settled } = settle(rebalancer, gone, ['n1']);
    expect(tableOf(settled).partitions.some(({ owners }) => owners.includes(1))).toBe(false);
  });

  it('takes the places from a node that is about to stop where the others could not agree without it', () => {
    const pair = settle(new Rebalancer(STOPPING), stopping(formed(many(2), 60, 2)));
    expect(tableOf(pair.state).partitions.every(({ owners }) => owners.length === 1 && owners[0] === 0)).toBe(true);
    const four = settle(new Rebalancer(STOPPING), stopping(formed(many(4), 60, 2)));
    expect(four.taken.move).toBeGreaterThanOrEqual(30);
    expect(tableOf(four.state).partitions.some(({ owners }) => owners.includes(1))).toBe(false);
  });

  it('takes the only copies from a node that is about to stop', () => {
    const draining = after(formed(many(3), 48, 3, 1), { type: 'NodeDraining', nodeId: 'n1', requestId: '' });
    const { state, taken } = settle(new Rebalancer({ ...ALL_WELL, isStopping: () => true }), draining);
    expect(tableOf(state).partitions.every(({ owners }) => owners[0] !== 1)).toBe(true);
    expect(taken.move).toBeGreaterThanOrEqual(16);
  });

  it('keeps the places of a node with only copies however long it is gone', () => {
    const state = down(formed(many(5), 60, 3, 1), 'n1');
    const only = tableOf(state).partitions.flatMap(({ owners }, partition) => (owners[0] === 1 ? [partition] : []));
    const { state: settled } = settle(new Rebalancer(ALL_WELL), state, ['n1']);
    const kept = tableOf(settled).partitions.flatMap(({ owners }, partition) =>
      owners.includes(1) ? [partition] : [],
    );
    expect(kept).toEqual(only);
  });

  it('keeps the places of nodes that are gone with all copies of a store, however long', () => {
    const fresh = formed(many(7), 70, 5, 2);
    const both = tableOf(fresh).partitions.flatMap(({ owners }, partition) =>
      owners[0] + owners[1] === 1 ? [partition] : [],
    );
    expect(both.length).toBeGreaterThan(0);
    const { state } = settle(new Rebalancer(ALL_WELL), down(down(fresh, 'n0'), 'n1'), ['n0', 'n1']);
    for (const partition of both) {
      const { owners } = tableOf(state).partitions[partition];
      expect([owners[0], owners[1]].toSorted()).toEqual([0, 1]);
    }
    const others = tableOf(state).partitions.filter((_, partition) => !both.includes(partition));
    expect(others.some(({ owners }) => owners.includes(0) && owners.includes(1))).toBe(false);
  });

  it('has a node that returns lead again also while some partitions wait for others', () => {
    const rebalancer = new Rebalancer(ALL_WELL);
    const lost = ['n0', 'n1'];
    const waiting = settle(rebalancer, down(down(formed(many(7), 70, 5, 2), 'n0'), 'n1'), lost).state;
    const before = primaries(waiting)[2];
    const away = settle(rebalancer, down(waiting, 'n2'), lost).state;
    expect(primaries(away)[2]).toBe(0);
    const { state } = settle(rebalancer, after(away, { type: 'NodeUp', nodeId: 'n2' }), lost);
    expect(primaries(state)[2]).toBeGreaterThan(before / 2);
  });

  it('has the node lead that got the only copy, though its place is not settled, once the one that had it can be asked', () => {
    const fresh = formed(many(3), 1, 3, 1);
    const [from, , target] = tableOf(fresh).partitions[0].owners.map((owner) => `n${owner}`);
    const safe = after(fresh, { type: 'StoreAltered', store: { ...store(1, 1), failover: 'safe' }, requestId: '' });
    const moving = apply(safe, { type: 'StartMove', partition: 0, target });
    const moved = after(moving, { type: 'PartitionMoved', partition: 0, source: from, target });
    const back = after(down(moved, target), { type: 'NodeUp', nodeId: target });
    const returns = (state: ClusterState): readonly Step[] => new Rebalancer(ALL_WELL).returns(tableOf(state), 8);
    expect(returns(back)).toMatchObject([{ kind: 'hand-back', primary: target }]);
    const alone = after(back, { type: 'NodeDown', nodeId: from });
    expect(returns(alone)).toEqual([]);
  });

  it('notices that the last store of fewer copies is gone, and that there is one again', () => {
    const rebalancer = new Rebalancer(ALL_WELL);
    const only = down(formed(many(3), 48, 3, 1), 'n0');
    const away = settle(rebalancer, only).state;
    const dropped = after(away, { type: 'StoreDropped', id: 1, name: 's1', requestId: '' });
    const led = after(dropped, { type: 'NodeUp', nodeId: 'n0' });
    const { state } = settle(rebalancer, led);
    expectEven(tableOf(state), 3);
  });

  it('hands back to owners that are in sync alone, and waits for the others', () => {
    const failed = down(formed(many(4), 64, 3), 'n0');
    const back = after(failed, { type: 'NodeUp', nodeId: 'n0' });
    const lagging: OwnerLags = {
      ...ALL_WELL,
      isInSync: (partition, owner) => owner !== 0 || partition < 20,
    };
    const { state, taken } = settle(new Rebalancer(lagging), back);
    const led = tableOf(state).partitions.flatMap(({ primary }, number) => (primary === 0 ? [number] : []));
    expect(led.length).toBe(taken['hand-back']);
    expect(led.every((partition) => partition < 20)).toBe(true);
    expect(ask(new Rebalancer({ ...ALL_WELL, isServed: () => false }), back)).toEqual([]);
  });

  it('leaves nodes that are down their places until they are lost, and then as long as nobody can take them', () => {
    const rebalancer = new Rebalancer(ALL_WELL);
    const five = down(formed(many(5), 64, 3), 'n4');
    expect(ask(rebalancer, five).filter(({ kind }) => kind === 'move')).toEqual([]);
    expect(ask(rebalancer, five, ['n4'])[0]).toMatchObject({ kind: 'move', replaces: 'n4' });
    const three = down(formed(many(3), 64, 3), 'n2');
    expect(ask(new Rebalancer(ALL_WELL), three, ['n2']).filter(({ kind }) => kind !== 'hand-back')).toEqual([]);
  });

  it('has others lead while the time of a node is wrong, and gives it its share back once that is right', () => {
    const wrong = new Set(['n1']);
    const rebalancer = new Rebalancer({ ...ALL_WELL, unfitNodes: () => wrong });
    const before = formed(many(3), 60, 3);
    const relieved = rebalancer.reliefs(tableOf(before), 100).reduce(take, before);
    expect(primaries(relieved)).toEqual([30, 0, 30]);
    const { state: kept, taken } = settle(rebalancer, relieved);
    expect([primaries(kept), taken.move]).toEqual([[30, 0, 30], 0]);
    wrong.clear();
    expect(rebalancer.reliefs(tableOf(kept), 100)).toEqual([]);
    const { state, taken: givenBack } = settle(rebalancer, kept);
    expect([primaries(state), givenBack]).toEqual([[20, 20, 20], { move: 0, remove: 0, 'hand-back': 20 }]);
  });

  it.each([[1], [3, 1]])(
    'leaves primaries with the wrong time theirs where a store has one copy: %j, %j',
    (...factors) => {
      const rebalancer = new Rebalancer({ ...ALL_WELL, unfitNodes: () => new Set(['n1']) });
      const state = formed(many(3), 60, ...factors);
      expect(rebalancer.reliefs(tableOf(state), 100)).toEqual([]);
      expect(ask(rebalancer, state)).toEqual([]);
    },
  );

  it('begins nothing where too few owners are up to agree on it', () => {
    const two = down(formed(many(3), 60, 2), 'n2');
    const broken = tableOf(two).partitions.flatMap(({ owners }, number) => (owners.includes(2) ? [number] : []));
    const steps = ask(new Rebalancer(ALL_WELL), two, ['n2'], 100);
    for (const { partition } of steps) expect(broken).not.toContain(partition);
  });
});
