/** FT.CREATE with TEMPORARY, from end to end. */
import { storeFromPreset } from '#libs/control/cluster';
import { parsed } from '../diagnostics.support.spec.js';
import { Cluster } from '../whole-stack.support.spec.js';

const CREATE = 'FT.CREATE pages PREFIX 1 p: TEMPORARY 4 SCHEMA t TAG';
const PERIOD_MS = 4_000;
/** Covers the intervals of the gateway and the nodes. */
const LATE_MS = 1_500;

function rig(mode: 'standalone' | 'cluster', options: ConstructorParameters<typeof Cluster>[0] = {}) {
  const isStandalone = mode === 'standalone';
  const cluster = new Cluster({ nodes: isStandalone ? 1 : 2, partitionCount: 4, isStandalone, ...options });
  cluster.addGateway('g1', { mode });
  if (!isStandalone) cluster.addGateway('g2');
  cluster.advance(2000);
  const connect = () => {
    const client = cluster.client(isStandalone ? 'g1' : 'g2');
    return (command: string) => {
      let reply = client.call(command);
      for (let ms = 0; reply === '' && ms < 10_000; ms += 10) {
        cluster.advance(10);
        reply = client.socket.take();
      }
      return parsed(reply);
    };
  };
  const ask = connect();
  const fill = (count: number): void => {
    cluster.client('g1').call(...Array.from({ length: count }, (_, i) => `HSET p:${i} t x`), 'HSET other t x');
  };
  return { cluster, ask, connect, fill, state: () => [ask('FT._LIST'), ask('DBSIZE')] };
}

describe.each(['standalone', 'cluster'] as const)('a temporary index (%s)', (mode) => {
  it('expires with its documents, and with no other key or index', () => {
    const { cluster, ask, fill, state } = rig(mode);
    expect([ask(CREATE), ask('FT.CREATE kept SCHEMA t TAG')]).toEqual(['OK', 'OK']);
    fill(600);
    ask('SET p:string 1');
    cluster.advance(PERIOD_MS - 100);
    expect(ask('FT.INFO pages')).toContain('num_docs');
    expect(state()).toEqual([['pages', 'kept'], 602]);
    cluster.advance(LATE_MS);
    expect(state()).toEqual([['kept'], 2]);
  });

  it('stays while it is searched or added to', () => {
    const { cluster, ask, fill, state } = rig(mode);
    ask(CREATE);
    fill(3);
    for (const use of [
      'FT.SEARCH pages *',
      'HSET p:0 t y',
      'FT.AGGREGATE pages *',
      `FT.DROP pages KEEPDOCS;${CREATE}`,
    ]) {
      cluster.advance(PERIOD_MS - 500);
      for (const command of use.split(';')) expect(String(ask(command))).not.toMatch(/^-/);
    }
    cluster.advance(PERIOD_MS - 500);
    expect(state()).toEqual([['pages'], 4]);
    cluster.advance(500 + LATE_MS);
    expect(state()).toEqual([[], 1]);
  });

  it('has its whole period again after a restart, and then expires', () => {
    const { cluster, ask, connect, fill } = rig(mode, { isKept: true });
    ask(CREATE);
    fill(20);
    cluster.advance(PERIOD_MS - 1000);
    const nodes = [...cluster.storage.keys()];
    for (const node of nodes) cluster.stopStorage(node);
    cluster.cutOff('g1', true);
    cluster.advance(6_000);
    for (const node of nodes) cluster.addStorage(node);
    cluster.addGateway('g1', { mode });
    cluster.advance(PERIOD_MS - 500);
    const again = connect();
    expect([again('FT._LIST'), again('DBSIZE')]).toEqual([['pages'], 21]);
    cluster.advance(PERIOD_MS + LATE_MS);
    expect([again('FT._LIST'), again('DBSIZE')]).toEqual([[], 1]);
  });
});

it('keeps a document that is stored at any moment of the expiry', () => {
  const { cluster, ask, fill, state } = rig('cluster');
  const writer = cluster.client('g2');
  const outcomes = new Set<string>();
  for (let passed = 0, hasWritten = true; hasWritten; passed++) {
    ask('FLUSHALL');
    ask('FT.CREATE pages PREFIX 1 p: TEMPORARY 1 SCHEMA t TAG');
    fill(4);
    let seen = 0;
    hasWritten = false;
    cluster.network.rule = ({ subject }) => (subject.includes('.op.') && seen++ >= passed ? 'keep' : 'deliver');
    for (let ms = 0; ms < 1000 + LATE_MS && seen <= passed; ms += 50) cluster.advance(50);
    cluster.network.rule = () => 'deliver';
    if (seen > passed) {
      hasWritten = true;
      writer.call('HSET p:0 t new');
    }
    cluster.network.release();
    cluster.advance(200);
    if (hasWritten) expect(ask('HGET p:0 t')).toBe('new');
    outcomes.add(JSON.stringify(state()));
  }
  expect([...outcomes]).toEqual(expect.arrayContaining(['[["pages"],5]', '[[],1]']));
});

it('counts the queries that a failed primary has answered', () => {
  const stores = [storeFromPreset('general', { name: 'default', replicas: 3 })];
  const { cluster, ask, fill, state } = rig('cluster', { nodes: 3, partitionCount: 1, stores });
  ask('FT.CREATE pages PREFIX 1 p: TEMPORARY 12 SCHEMA t TAG');
  fill(3);
  cluster.advance(8_000);
  ask('FT.SEARCH pages *');
  const { nodes, servingOf } = cluster.gateways.get('g1')!.routing!;
  cluster.cutOff(nodes[servingOf[0]].nodeId, true);
  cluster.advance(11_000);
  expect(state()).toEqual([['pages'], 4]);
  cluster.advance(12_000);
  expect(state()).toEqual([[], 1]);
});

it('deletes the documents with FT.DROPINDEX, and needs the right to write them', () => {
  const { ask, connect, fill, state } = rig('standalone');
  ask(CREATE);
  fill(3);
  ask('MULTI');
  ask('FT.DROPINDEX pages');
  expect(ask('HSET p:9 t x')).toContain('runs after the commit');
  ask('DISCARD');
  expect([ask('FT.DROPINDEX pages'), state()]).toEqual(['OK', [[], 1]]);
  ask('ACL SETUSER reader on nopass %R~* +@all');
  const reader = connect();
  reader('AUTH reader any');
  expect([reader(CREATE), reader('FT.CREATE plain SCHEMA t TAG')]).toEqual([expect.stringMatching(/^-NOPERM/), 'OK']);
});

it('needs feature level 10', () => {
  const { ask } = rig('cluster', { coordinator: { featureLevel: 9 } });
  expect([ask(CREATE), ask('FT._LIST')]).toEqual([expect.stringContaining('TEMPORARY needs feature level 10'), []]);
});
