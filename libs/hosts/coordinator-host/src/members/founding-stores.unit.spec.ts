// The TOGETHER prefixes of configured stores, in new and in existing clusters.
import { FEATURE_LEVEL, type Heartbeat, storeFromPreset } from '#libs/control/cluster';
import type { CoordinatorOptions } from '../context/options.js';
import { Coordinators, NAMES } from '../group/coordinators.support.spec.js';
import { foundingStores } from './founding-stores.js';

const store = (name: string, ...together: string[]) => storeFromPreset('general', { name, together });
const STORES = [store('default', 'bull:'), store('jobs', '')];
const AS_CONFIGURED = { featureLevel: FEATURE_LEVEL, stores: [{ together: ['bull:'] }, { together: [''] }] };

function alone(options: Partial<CoordinatorOptions>, storageNode: Partial<Heartbeat> = {}): Coordinators {
  const world = new Coordinators({ coordinators: ['c1'] });
  world.start('c1', options);
  world.run(1000, storageNode);
  return world;
}

/** Advances time without a storage node. */
function idle(world: Coordinators, ms: number): void {
  for (let passed = 0; passed < ms; passed += 10) world.network.time.advance(10);
}

/** A group of three without a cluster yet, of which c3 has stopped. */
function withoutThird(): Coordinators {
  const world = new Coordinators({ stores: STORES, formationDelayMs: 100 });
  for (const nodeId of NAMES) world.start(nodeId);
  idle(world, 3000);
  world.kill('c3');
  idle(world, 4000);
  return world;
}

function restart(world: Coordinators, options: Partial<CoordinatorOptions>): void {
  world.kill('c1');
  world.start('c1', options);
  world.until(() => world.leader !== undefined);
  world.run(200);
}

const placements = (world: Coordinators, nodeId = 'c1') => world.table(nodeId).stores.map(({ together }) => together);

describe('a new cluster', () => {
  it('has the configured prefixes at every coordinator, also after a restart', () => {
    const world = new Coordinators({ stores: STORES }).formed();
    world.kill('c2');
    world.start('c2');
    world.until(() => world.host('c2').clusterTable() !== undefined);
    for (const nodeId of NAMES) expect(placements(world, nodeId)).toEqual([['bull:'], ['']]);
  });

  const ORDERS = ['123', '132', '213', '231', '312', '321'].flatMap((order) =>
    [0, 1, 2, 3].map((storageNodeAt) => [order, storageNodeAt] as const),
  );

  it.each(ORDERS)('has them if the coordinators start as %s, and a storage node after %i', (order, storageNodeAt) => {
    // Without a delay, the cluster forms before the group has enrolled the other coordinators.
    const world = new Coordinators({ stores: STORES, formationDelayMs: 0 });
    const firstTables: unknown[] = [];
    [...order].forEach((number, started) => {
      if (started >= storageNodeAt) world.run(300);
      else idle(world, 300);
      world.start(`c${number}`).onTable((table) => (firstTables[started] ??= table));
    });
    world.until(() => NAMES.every((_, at) => firstTables[at] !== undefined));
    for (const table of firstTables) expect(table).toMatchObject(AS_CONFIGURED);
  });

  it.each([
    ['has stopped', false],
    ['has stopped, and the others have restarted since', true],
  ])('has them if a coordinator %s', (_, restarts) => {
    const world = withoutThird();
    for (const nodeId of restarts ? ['c1', 'c2'] : []) {
      world.kill(nodeId);
      world.start(nodeId);
    }
    world.until(() => world.leader?.clusterTable() !== undefined);
    expect(world.leader?.clusterTable()).toMatchObject(AS_CONFIGURED);
    world.start('c3');
    world.until(() => world.host('c3').clusterTable()?.nodes.length === 4);
  });

  it.each([[[]], [['old:']]])('keeps the prefixes %j of the store default in a data folder', (keptTogether) => {
    const world = alone({ stores: STORES }, { keptTogether });
    expect(placements(world)).toEqual([keptTogether, ['']]);
    expect(world.logOf('c1').matching(/"default" keeps the together prefixes/)).toHaveLength(1);
  });
});

describe('an existing cluster', () => {
  it.each([
    [[], ['bull:']],
    [['bull:'], []],
  ])('keeps %j and warns if the setting is %j', (kept, configured) => {
    const world = alone({ stores: [store('default', ...kept)] });
    restart(world, { stores: [store('default', ...configured)] });
    expect(placements(world)).toEqual([kept]);
    expect(
      world.logOf('c1').matching(/"default" has together .* and keeps it; .* run STORE ALTER default (NO)?TOGETHER/),
    ).toHaveLength(1);
    expect(world.logOf('c1').matching(/keeps its own/)).toEqual([]);
  });

  it('does not warn about a default that differs, and adds new stores with their prefixes', () => {
    const world = alone({ stores: [store('default')] });
    restart(world, { stores: STORES, storesWithDefaultPlacement: ['default'] });
    expect(placements(world)).toEqual([[], ['']]);
    expect(world.logOf('c1').matching(/together/)).toEqual([]);
  });
});

describe('a new cluster from data folders whose prefixes have changed', () => {
  const placement = { switches: 2, tableVersion: 90, atMs: 5, moved: [{ prefix: 'q:', atMs: 5 }] };

  it('keeps the placement, without its table version and its pending relocation', () => {
    const pending = { id: 1, gatewayId: 'g1', together: [], ownership: 1 };
    const world = alone({ stores: STORES }, { keptTogether: ['q:'], keptPlacement: { ...placement, pending } });
    restart(world, { stores: STORES });
    expect(world.table('c1').stores.map((each) => each.placement)).toEqual([
      { ...placement, tableVersion: 0 },
      undefined,
    ]);
  });

  it('takes the newest prefixes', () => {
    const founders = [undefined, 2, 1].map((switches) => ({
      keptTogether: [`${switches}:`],
      keptPlacement: switches && { ...placement, switches },
    }));
    expect(foundingStores(STORES, founders, { log: () => undefined })[0].together).toEqual(['2:']);
  });
});
