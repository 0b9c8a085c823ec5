import { noticeOf } from '#libs/control/cluster';
import { GatewayBench } from '../testing/gateway-bench.js';

let bench: GatewayBench;
beforeEach(() => {
  bench = new GatewayBench();
});

describe('commands that change partition ownership', () => {
  it.each([
    ['CLUSTER DRAIN st1', { type: 'DrainNode', nodeId: 'st1' }],
    ['cluster drain st1 undo', { type: 'UndrainNode', nodeId: 'st1' }],
    ['CLUSTER FORGET st1', { type: 'ForgetNode', nodeId: 'st1' }],
    ['CLUSTER FORGET c1 force', { type: 'ForgetNode', nodeId: 'c1', force: true }],
    ['CLUSTER FAILOVER 7', { type: 'MovePrimary', partition: 7, target: '' }],
    ['CLUSTER FAILOVER 7 st2', { type: 'MovePrimary', partition: 7, target: 'st2' }],
    ['CLUSTER FAILOVER st1', { type: 'FailOverNode', nodeId: 'st1' }],
    ['CLUSTER REBALANCE', { type: 'Rebalance' }],
    ['CLUSTER REBALANCE stop', { type: 'CancelMoves', nodeId: '' }],
  ])('%s', (line, change) => {
    expect(bench.run(line)).toBe('+OK\r\n');
    expect(bench.changes).toEqual([change]);
  });

  it.each([
    ['CLUSTER DRAIN st1 x', 'ERR CLUSTER DRAIN: after the node nothing but UNDO may follow'],
    ['CLUSTER DRAIN st1 undo x', 'ERR CLUSTER DRAIN: after the node nothing but UNDO may follow'],
    ['CLUSTER FORGET c1 now', 'ERR CLUSTER FORGET: after the node nothing but FORCE may follow'],
    ['CLUSTER FORGET c1 force x', 'ERR CLUSTER FORGET: after the node nothing but FORCE may follow'],
    ['CLUSTER FAILOVER st1 st2', 'ERR CLUSTER FAILOVER: give a partition and the node to take it, or one node alone'],
    ['CLUSTER FAILOVER 1 st2 x', 'ERR CLUSTER FAILOVER: give a partition and the node to take it, or one node alone'],
    ['CLUSTER REBALANCE now', 'ERR CLUSTER REBALANCE: nothing but STOP may follow'],
    ['CLUSTER DRAIN', "ERR wrong number of arguments for 'cluster|drain' command"],
  ])('%s is refused', (line, error) => {
    expect(bench.run(line)).toBe(`-${error}\r\n`);
    expect(bench.changes).toEqual([]);
  });

  it('explain the risk of FORCE in CLUSTER HELP', () => {
    const help = bench.run('CLUSTER HELP');
    expect(help).toMatch(/a node with the only replicas of a store, whose entries are then lost/);
    expect(help).not.toContain('Refused where the member has the only copy of something.');
  });

  it('are refused if a number is also the name of a node', () => {
    bench.nodes = [{ ...bench.nodes[0], id: '2' }];
    expect(bench.run('CLUSTER FAILOVER 2')).toMatch(/^-ERR CLUSTER FAILOVER: 2 is a partition and a node: /);
    expect(bench.changes).toEqual([]);
    expect(bench.run('CLUSTER FAILOVER 2 st2')).toBe('+OK\r\n');
  });

  it('report why the coordinator refuses them', () => {
    bench.outcome = { ok: false, code: 'conflict', reason: '"st1" is up: stop its process first' };
    expect(bench.run('CLUSTER FORGET st1')).toBe('-ERR "st1" is up: stop its process first\r\n');
    bench.outcome = { ok: false, code: 'no-quorum', reason: 'no quorum' };
    expect(bench.run('CLUSTER REBALANCE')).toBe('-CLUSTERDOWN no quorum\r\n');
  });
});

describe('CLUSTER MOVES', () => {
  it('lists the moves in progress', () => {
    expect(bench.run('CLUSTER MOVES')).toBe('*0\r\n');
    bench.session.protocol = 3;
    const move = {
      partition: 7,
      source: 'a',
      target: 'b',
      replaces: 'c',
      bytesCopied: 9,
      sinceMs: 1_000,
      state: 'copying' as const,
    };
    bench.moves = [move];
    expect(bench.run('CLUSTER MOVES')).toBe(
      '*1\r\n%7\r\n$9\r\npartition\r\n:7\r\n$4\r\nfrom\r\n$1\r\na\r\n$2\r\nto\r\n$1\r\nb\r\n' +
        '$8\r\nreplaces\r\n$1\r\nc\r\n$5\r\nbytes\r\n:9\r\n$8\r\nsince_ms\r\n:1000\r\n$5\r\nstate\r\n$7\r\ncopying\r\n',
    );
  });
});

describe('CLUSTER EVENTS', () => {
  it('requests the newest events or those from an index on, of all types or some', () => {
    bench.run('CLUSTER EVENTS');
    bench.run('CLUSTER EVENTS count 5 since 12');
    bench.run('CLUSTER EVENTS TYPE node COUNT 5 type STORE TYPE node');
    expect(bench.eventRequests).toEqual([
      { since: 0, limit: 20, kinds: [] },
      { since: 12, limit: 5, kinds: [] },
      { since: 0, limit: 5, kinds: ['node', 'store'] },
    ]);
  });

  it('accepts several comma-separated types, as REST does', () => {
    bench.run('CLUSTER EVENTS TYPE node,CLUSTER,node type store COUNT 5');
    expect(bench.eventRequests).toEqual([{ since: 0, limit: 5, kinds: ['cluster', 'node', 'store'] }]);
  });

  it('writes each event with its fields', () => {
    const notice = noticeOf({ type: 'SettingChanged', path: 'a', value: 'ä', requestId: '' }, 9, 1_234);
    bench.eventsOutcome = { ok: true, firstIndex: 1, lastIndex: 9, notices: [notice] };
    bench.session.protocol = 3;
    expect(bench.run('CLUSTER EVENTS')).toBe(
      '%3\r\n$11\r\nfirst_index\r\n:1\r\n$10\r\nlast_index\r\n:9\r\n$6\r\nevents\r\n*1\r\n' +
        '%4\r\n$5\r\nindex\r\n:9\r\n$7\r\ntime_ms\r\n:1234\r\n$4\r\nname\r\n$14\r\nSettingChanged\r\n' +
        '$6\r\nfields\r\n%2\r\n$4\r\npath\r\n$1\r\na\r\n$5\r\nvalue\r\n$2\r\nÃ¤\r\n',
    );
  });

  it.each([
    ['CLUSTER EVENTS since', 'SINCE is from 0 to 9007199254740991'],
    ['CLUSTER EVENTS since -1', 'SINCE is from 0 to 9007199254740991'],
    ['CLUSTER EVENTS count 0', 'COUNT is from 1 to 1000'],
    ['CLUSTER EVENTS count 1001', 'COUNT is from 1 to 1000'],
    ['CLUSTER EVENTS last 5', 'use SINCE index, COUNT n and TYPE type'],
    ['CLUSTER EVENTS type', 'TYPE is cluster, node, partition, store, setting, user, script, audit'],
    ['CLUSTER EVENTS type nodes', 'TYPE is cluster, node, partition, store, setting, user, script, audit'],
    ['CLUSTER EVENTS type node,', 'TYPE is cluster, node, partition, store, setting, user, script, audit'],
    ['CLUSTER EVENTS type node,nodes', 'TYPE is cluster, node, partition, store, setting, user, script, audit'],
  ])('%s is refused', (line, error) => {
    expect(bench.run(line)).toBe(`-ERR CLUSTER EVENTS: ${error}\r\n`);
  });

  it('returns an error if no coordinator replies', () => {
    expect(bench.run('CLUSTER EVENTS')).toBe('-CLUSTERDOWN no coordinator is reachable; ask again\r\n');
  });
});

describe('CLUSTER REPAIR', () => {
  const figures = { compared: 9, different: 2, healed: 1, unhealed: 1, skippedShards: 3 };
  const report = { isRunning: true, storeId: 1, passes: 4, shards: 8, shardsDone: 5, figures };

  it('starts for all stores or one, and reports the progress of the storage nodes', () => {
    bench.repairs = [
      { nodeId: 'st1', report },
      { nodeId: 'st2', report: undefined },
    ];
    const reply = bench.run('CLUSTER REPAIR');
    expect(reply.replaceAll(/[$*:][0-9]*\r\n/g, '').replaceAll('\r\n', ' ')).toMatch(
      /^node st1 state comparing store sessions passes .*unhealed .*node st2 state silent $/,
    );
    expect(bench.run('CLUSTER REPAIR sessions')).toBe(reply);
    expect(bench.run('cluster repairs')).toBe(reply);
    expect(bench.repairsBegun).toEqual(['all', 1, 'nothing']);
  });

  it('refuses an unknown store, and more than one', () => {
    expect(bench.run('CLUSTER REPAIR nosuch')).toMatch(/there is no store "nosuch"; stores: default, sessions/);
    expect(bench.run('CLUSTER REPAIR default sessions')).toBe(
      '-ERR CLUSTER REPAIR: name one store, or none for all\r\n',
    );
    expect(bench.repairsBegun).toEqual([]);
  });
});
