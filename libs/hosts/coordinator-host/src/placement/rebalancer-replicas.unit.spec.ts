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
});
const many = (count: number): TableNode[] => Array.from({ length: count }, (_, i) => node(`n${i}`));

const store = (replicas: number, id = 0) => ({
  id,
  ...storeFromPreset('general', { name: id === 0 ? 'default' : `s${id}`, replicas }),
});

/** Returns a state with the placement of a new cluster. */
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

const ALL_IN_SYNC: OwnerLags = {
  isServed: () => true,
  isInSync: () => true,
  unfitNodes: () => new Set(),
  isSlowTarget: () => false,
  isMerelySlow: () => false,
  hasFullDisk: () => false,
  isBarred: () => false,
  isStopping: () => false,
  mayStopWithAll: () => false,
};

function ask(rebalancer: Rebalancer, state: ClusterState, lost: readonly string[] = [], limit = 16): readonly Step[] {
  const isLost = (nodeId: string): boolean => lost.includes(nodeId);
  return rebalancer.next(state, tableOf(state), { moves: limit, changes: limit, onlyDraining: false, isLost });
}

/** Applies a step, its completion report, and the report that the new epoch is served. */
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

/** Counts the primaries of each node. */
const primaries = (state: ClusterState): readonly number[] =>
  tableOf(state).nodes.map((_, node) => tableOf(state).partitions.filter(({ primary }) => primary === node).length);

const holders = ({ nodes }: ClusterTable): { id: string; weight: number; zone: string }[] =>
  nodes.filter(({ status }) => status !== 'down').map(({ nodeId, weight, zone }) => ({ id: nodeId, weight, zone }));

/** Checks that every node that is up has its share of replicas and primaries, within one. */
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

describe('the rebalancer, with several replicas', () => {
  it('plans nothing if all partitions are placed correctly', () => {
    expect(ask(new Rebalancer(ALL_IN_SYNC), formed(many(5), 64, 3))).toEqual([]);
  });

  it('gives no primaries to a new node that turns out to be slow, until it has recovered', () => {
    let slow = '';
    const rebalancer = new Rebalancer({ ...ALL_IN_SYNC, isSlowTarget: (nodeId) => nodeId === slow });
    const start = joined(formed(many(3), 256, 3), node('n3'));
    const begun = ask(rebalancer, start, [], 128).reduce(take, start);
    slow = 'n3';
    const { state, taken } = settle(rebalancer, begun);
    expect(taken.move).toBeGreaterThan(0);
    expect(primaries(state)[3]).toBe(0);
    slow = '';
    expectEven(tableOf(settle(rebalancer, state).state), 3);
  });

  it('spreads 256 partitions over 4 to 14 nodes as they join, and over fewer as they are lost', () => {
    const rebalancer = new Rebalancer(ALL_IN_SYNC);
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
    const rebalancer = new Rebalancer(ALL_IN_SYNC);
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
    const { state } = settle(new Rebalancer(ALL_IN_SYNC), joined(formed(zones.slice(0, 5), 128, 3), zones[5]));
    const table = tableOf(state);
    expectEven(table, 3);
    const zoneOf = (owner: number): string => table.nodes[owner].zone;
    expect(table.partitions.every(({ owners }) => new Set(owners.map(zoneOf)).size === 3)).toBe(true);
  });

  it('adds missing replicas before it moves others, and hands primaries back last', () => {
    const two = formed(many(2), 32, 2);
    const more = after(two, { type: 'StoreAltered', store: store(3), requestId: '' });
    const rebalancer = new Rebalancer(ALL_IN_SYNC);
    const first = ask(rebalancer, joined(more, node('n2'), node('n3')), [], 100);
    const kinds = first.map((step) =>
      step.kind === 'move' ? (step.replaces === '' ? 'added' : 'replaced') : step.kind,
    );
    expect(kinds.lastIndexOf('added')).toBe(31);
    const { state, taken } = settle(rebalancer, joined(more, node('n2'), node('n3')));
    expectEven(tableOf(state), 3);
    expect(taken.remove).toBe(0);
  });

  it('moves replicas off draining nodes first', () => {
    const state = joined(formed(many(4), 64, 2), node('n4'));
    const draining = after(state, { type: 'NodeDraining', nodeId: 'n1', requestId: '' });
    const rebalancer = new Rebalancer(ALL_IN_SYNC);
    for (const step of ask(rebalancer, draining, [], 8)) expect(step).toMatchObject({ kind: 'move', replaces: 'n1' });
    const { state: drained } = settle(rebalancer, draining);
    expect(tableOf(drained).partitions.some(({ owners }) => owners.includes(1))).toBe(false);
  });

  it('moves under-replicated partitions off a draining node even if rebalancing is off', () => {
    const more = after(formed(many(3), 60, 1), { type: 'StoreDefined', store: store(3, 1), requestId: '' });
    const draining = after(more, { type: 'NodeDraining', nodeId: 'n1', requestId: '' });
    const rebalancer = new Rebalancer(ALL_IN_SYNC);
    const terms = { moves: 9, changes: 9, onlyDraining: true, isLost: () => false };
    let state = draining;
    for (let steps = rebalancer.next(state, tableOf(state), terms); steps.length > 0;) {
      state = steps.reduce(take, state);
      steps = rebalancer.next(state, tableOf(state), terms);
    }
    expect(tableOf(state).partitions.some(({ owners }) => owners.includes(1))).toBe(false);
    expect(tableOf(state).partitions.filter(({ owners }) => owners.length === 1)).toHaveLength(40);
  });

  it('removes the last owners when the factor falls, and the primary only after another owner leads', () => {
    const full = formed(many(4), 64, 3);
    const led = [0, 1, 2, 3].reduce((state, partition) => {
      const { nodes, partitions } = tableOf(state);
      const { owners, epoch } = partitions[partition];
      return apply(state, { type: 'HandBack', partition, epoch, primary: nodes[owners[2]].nodeId });
    }, full);
    const fewer = after(led, { type: 'StoreAltered', store: store(2), requestId: '' });
    const steps = ask(new Rebalancer(ALL_IN_SYNC), fewer, [], 100);
    for (const { partition, ...step } of steps.filter(({ kind }) => kind !== 'move')) {
      const { nodes } = tableOf(fewer);
      const { owners, primary, epoch } = tableOf(fewer).partitions[partition];
      const last = nodes[owners[2]].nodeId;
      if (primary === owners[2]) expect(step).toMatchObject({ kind: 'hand-back', epoch });
      else expect(step).toMatchObject({ kind: 'remove', nodeId: last });
    }
    const { state } = settle(new Rebalancer(ALL_IN_SYNC), fewer);
    expectEven(tableOf(state), 2);
    const kept = tableOf(state).partitions.filter(({ owners }, i) =>
      owners.every((owner) => tableOf(full).partitions[i].owners.slice(0, 2).includes(owner)),
    );
    expect(kept.length).toBeGreaterThan(40);
  });

  it('keeps primaries among the owners that have every store', () => {
    const mixed = formed(many(3), 48, 3, 1);
    const { state } = settle(new Rebalancer(ALL_IN_SYNC), down(mixed, 'n0'));
    const back = after(state, { type: 'NodeUp', nodeId: 'n0' });
    const { state: settled, taken } = settle(new Rebalancer(ALL_IN_SYNC), back);
    expect(taken['hand-back']).toBe(16);
    expect(tableOf(settled).partitions.every(({ owners, primary }) => primary === owners[0])).toBe(true);
  });

  it('spreads primaries evenly with a single-replica store, on new nodes and on returning ones', () => {
    const rebalancer = new Rebalancer(ALL_IN_SYNC);
    const grown = settle(rebalancer, joined(formed(many(3), 64, 3, 1), node('n3'))).state;
    expectEven(tableOf(grown), 3);
    const back = after(settle(rebalancer, down(grown, 'n1')).state, { type: 'NodeUp', nodeId: 'n1' });
    const { state, taken } = settle(rebalancer, back);
    expectEven(tableOf(state), 3);
    expect(taken).toMatchObject({ move: 0, remove: 0 });
    for (const { owners, primary } of tableOf(state).partitions) expect(primary).toBe(owners[0]);
  });

  it('moves sole replicas off a draining node even if no spare node can replace it', () => {
    const draining = after(formed(many(3), 48, 3, 1), { type: 'NodeDraining', nodeId: 'n1', requestId: '' });
    const { state, taken } = settle(new Rebalancer(ALL_IN_SYNC), draining);
    expect(tableOf(state).partitions.every(({ owners }) => owners.length === 2 && !owners.includes(1))).toBe(true);
    expect(taken).toMatchObject({ remove: 48, 'hand-back': 0 });
    // One move for each partition that had it as the first owner, plus those needed for balance.
    expect(taken.move).toBeGreaterThanOrEqual(16);
    expect(taken.move).toBeLessThanOrEqual(18);
  });

  const STOPPING: OwnerLags = { ...ALL_IN_SYNC, isStopping: (nodeId) => nodeId === 'n1' };
  const stopping = (state: ClusterState): ClusterState =>
    after(state, { type: 'NodeDraining', nodeId: 'n1', requestId: '' });

  it.each([3, 5])('moves primaries off a stopping node, one of %i, and keeps its replicas for its return', (count) => {
    const whole = formed(many(count), 60, 3);
    const { state, taken } = settle(new Rebalancer(STOPPING), stopping(whole));
    expect(taken).toEqual({ remove: 0, move: 0, 'hand-back': 60 / count });
    expect(primaries(state)[1]).toBe(0);
    const gone = after(state, { type: 'NodeLeft', nodeId: 'n1' });
    // A new leader does not know why the node drained.
    expect(settle(new Rebalancer(ALL_IN_SYNC), gone).taken).toEqual({ remove: 0, move: 0, 'hand-back': 0 });
    const back = after(gone, { type: 'NodeRestarted', node: { ...node('n1'), incarnation: 2 } });
    const { state: settled, taken: returned } = settle(new Rebalancer(ALL_IN_SYNC), back);
    expect(returned).toMatchObject({ remove: 0, move: 0 });
    expectEven(tableOf(settled), 3);
  });

  it('replaces a stopped node once it counts as lost', () => {
    const rebalancer = new Rebalancer(STOPPING);
    const { state } = settle(rebalancer, stopping(formed(many(5), 60, 3)));
    const gone = after(state, { type: 'NodeLeft', nodeId: 'n1' });
    expect(settle(rebalancer, gone).taken.move).toBe(0);
    const { state: settled } = settle(rebalancer, gone, ['n1']);
    expect(tableOf(settled).partitions.some(({ owners }) => owners.includes(1))).toBe(false);
  });

  it('replaces a stopping node if the other owners would have no quorum without it', () => {
    const pair = settle(new Rebalancer(STOPPING), stopping(formed(many(2), 60, 2)));
    expect(tableOf(pair.state).partitions.every(({ owners }) => owners.length === 1 && owners[0] === 0)).toBe(true);
    const four = settle(new Rebalancer(STOPPING), stopping(formed(many(4), 60, 2)));
    expect(four.taken.move).toBeGreaterThanOrEqual(30);
    expect(tableOf(four.state).partitions.some(({ owners }) => owners.includes(1))).toBe(false);
  });

  it('keeps the replicas of a durable store when two of three nodes stop', () => {
    const both = after(stopping(formed(many(3), 60, 3)), { type: 'NodeDraining', nodeId: 'n2', requestId: '' });
    const table = { ...tableOf(both), stores: tableOf(both).stores.map((store) => ({ ...store, durable: true })) };
    const { taken } = settle(new Rebalancer({ ...ALL_IN_SYNC, isStopping: (id) => id !== 'n0' }), { ...both, table });
    expect(taken).toEqual({ remove: 0, move: 0, 'hand-back': 40 });
  });

  it('moves sole replicas off a stopping node', () => {
    const draining = after(formed(many(3), 48, 3, 1), { type: 'NodeDraining', nodeId: 'n1', requestId: '' });
    const { state, taken } = settle(new Rebalancer({ ...ALL_IN_SYNC, isStopping: () => true }), draining);
    expect(tableOf(state).partitions.every(({ owners }) => owners[0] !== 1)).toBe(true);
    expect(taken.move).toBeGreaterThanOrEqual(16);
  });

  it('never replaces an absent node that has sole replicas', () => {
    const state = down(formed(many(5), 60, 3, 1), 'n1');
    const only = tableOf(state).partitions.flatMap(({ owners }, partition) => (owners[0] === 1 ? [partition] : []));
    const { state: settled } = settle(new Rebalancer(ALL_IN_SYNC), state, ['n1']);
    const kept = tableOf(settled).partitions.flatMap(({ owners }, partition) =>
      owners.includes(1) ? [partition] : [],
    );
    expect(kept).toEqual(only);
  });

  it('never replaces absent nodes that together have all replicas of a store', () => {
    const fresh = formed(many(7), 70, 5, 2);
    const both = tableOf(fresh).partitions.flatMap(({ owners }, partition) =>
      owners[0] + owners[1] === 1 ? [partition] : [],
    );
    expect(both.length).toBeGreaterThan(0);
    const { state } = settle(new Rebalancer(ALL_IN_SYNC), down(down(fresh, 'n0'), 'n1'), ['n0', 'n1']);
    for (const partition of both) {
      const { owners } = tableOf(state).partitions[partition];
      expect([owners[0], owners[1]].toSorted()).toEqual([0, 1]);
    }
    const others = tableOf(state).partitions.filter((_, partition) => !both.includes(partition));
    expect(others.some(({ owners }) => owners.includes(0) && owners.includes(1))).toBe(false);
  });

  it('lets a returning node lead again even while some partitions wait for other nodes', () => {
    const rebalancer = new Rebalancer(ALL_IN_SYNC);
    const lost = ['n0', 'n1'];
    const waiting = settle(rebalancer, down(down(formed(many(7), 70, 5, 2), 'n0'), 'n1'), lost).state;
    const before = primaries(waiting)[2];
    const away = settle(rebalancer, down(waiting, 'n2'), lost).state;
    expect(primaries(away)[2]).toBe(0);
    const { state } = settle(rebalancer, after(away, { type: 'NodeUp', nodeId: 'n2' }), lost);
    expect(primaries(state)[2]).toBeGreaterThan(before / 2);
  });

  it('promotes the node that received a sole replica, before its ownership is settled, once the previous holder is reachable', () => {
    const fresh = formed(many(3), 1, 3, 1);
    const [from, , target] = tableOf(fresh).partitions[0].owners.map((owner) => `n${owner}`);
    const safe = after(fresh, { type: 'StoreAltered', store: { ...store(1, 1), failover: 'safe' }, requestId: '' });
    const moving = apply(safe, { type: 'StartMove', partition: 0, target });
    const moved = after(moving, { type: 'PartitionMoved', partition: 0, source: from, target });
    const back = after(down(moved, target), { type: 'NodeUp', nodeId: target });
    const returns = (state: ClusterState): readonly Step[] => new Rebalancer(ALL_IN_SYNC).returns(tableOf(state), 8);
    expect(returns(back)).toMatchObject([{ kind: 'hand-back', primary: target }]);
    const alone = after(back, { type: 'NodeDown', nodeId: from });
    expect(returns(alone)).toEqual([]);
  });

  it('notices when the last store with fewer replicas is dropped, and when there is one again', () => {
    const rebalancer = new Rebalancer(ALL_IN_SYNC);
    const only = down(formed(many(3), 48, 3, 1), 'n0');
    const away = settle(rebalancer, only).state;
    const dropped = after(away, { type: 'StoreDropped', id: 1, name: 's1', requestId: '' });
    const led = after(dropped, { type: 'NodeUp', nodeId: 'n0' });
    const { state } = settle(rebalancer, led);
    expectEven(tableOf(state), 3);
  });

  it('hands back only to owners that are in sync, and waits for the others', () => {
    const failed = down(formed(many(4), 64, 3), 'n0');
    const back = after(failed, { type: 'NodeUp', nodeId: 'n0' });
    const lagging: OwnerLags = {
      ...ALL_IN_SYNC,
      isInSync: (partition, owner) => owner !== 0 || partition < 20,
    };
    const { state, taken } = settle(new Rebalancer(lagging), back);
    const led = tableOf(state).partitions.flatMap(({ primary }, number) => (primary === 0 ? [number] : []));
    expect(led.length).toBe(taken['hand-back']);
    expect(led.every((partition) => partition < 20)).toBe(true);
    expect(ask(new Rebalancer({ ...ALL_IN_SYNC, isServed: () => false }), back)).toEqual([]);
  });

  it('replaces nodes that are down only once they are lost and other nodes can take over', () => {
    const rebalancer = new Rebalancer(ALL_IN_SYNC);
    const five = down(formed(many(5), 64, 3), 'n4');
    expect(ask(rebalancer, five).filter(({ kind }) => kind === 'move')).toEqual([]);
    expect(ask(rebalancer, five, ['n4'])[0]).toMatchObject({ kind: 'move', replaces: 'n4' });
    const three = down(formed(many(3), 64, 3), 'n2');
    expect(ask(new Rebalancer(ALL_IN_SYNC), three, ['n2']).filter(({ kind }) => kind !== 'hand-back')).toEqual([]);
  });

  it('copies no partition to a node with a full disk', () => {
    const state = down(formed(many(4), 60, 3), 'n2');
    const targets = (full: string) =>
      ask(new Rebalancer({ ...ALL_IN_SYNC, hasFullDisk: (id) => id === full }), state, ['n2']).map(
        (step) => step.kind === 'move' && step.target,
      );
    expect(targets('')).toContain('n1');
    expect(targets('n1')).not.toContain('n1');
  });

  it('moves primaries off a node with a wrong clock, and returns them once the clock is right', () => {
    const wrong = new Set(['n1']);
    const rebalancer = new Rebalancer({ ...ALL_IN_SYNC, unfitNodes: () => wrong });
    const before = formed(many(3), 60, 3);
    const relieved = rebalancer.stepsOffUnfitNodes(tableOf(before), 100).reduce(take, before);
    expect(primaries(relieved)).toEqual([30, 0, 30]);
    const { state: kept, taken } = settle(rebalancer, relieved);
    expect([primaries(kept), taken.move]).toEqual([[30, 0, 30], 0]);
    wrong.clear();
    expect(rebalancer.stepsOffUnfitNodes(tableOf(kept), 100)).toEqual([]);
    const { state, taken: givenBack } = settle(rebalancer, kept);
    expect([primaries(state), givenBack]).toEqual([[20, 20, 20], { move: 0, remove: 0, 'hand-back': 20 }]);
  });

  it.each([[1], [3, 1]])('keeps primaries with a wrong clock if a store has one replica: %j, %j', (...factors) => {
    const rebalancer = new Rebalancer({ ...ALL_IN_SYNC, unfitNodes: () => new Set(['n1']) });
    const state = formed(many(3), 60, ...factors);
    expect(rebalancer.stepsOffUnfitNodes(tableOf(state), 100)).toEqual([]);
    expect(ask(rebalancer, state)).toEqual([]);
  });

  it('starts no step if too few owners are up to agree on it', () => {
    const two = down(formed(many(3), 60, 2), 'n2');
    const broken = tableOf(two).partitions.flatMap(({ owners }, number) => (owners.includes(2) ? [number] : []));
    const steps = ask(new Rebalancer(ALL_IN_SYNC), two, ['n2'], 100);
    for (const { partition } of steps) expect(broken).not.toContain(partition);
  });
});
