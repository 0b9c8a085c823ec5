// Two-phase commit while messages are lost, and clients and gateways stop.
import { GATEWAY_DEFAULTS } from '../context/options.js';
import {
  COMMITTED,
  coordinatorRig,
  execReply,
  multi,
  NEVER,
  ONCE,
  sharedRig,
  transfer,
  UNKNOWN,
  withoutPauses,
} from './coordinator-rig.support.spec.js';

describe('a lost message with the default max_pause_ms', () => {
  const reset = sharedRig();

  it.each([
    'run',
    're:run',
    'release',
    're:release',
    'prepare',
    're:prepare',
    'commit',
    're:commit',
    'resolve',
    're:resolve',
    'forget',
  ])('%s does not fail the transaction', (kind) => {
    const rig = reset();
    const isHit = rig.interceptOnce(kind, 'drop');
    expect([...transfer(rig).end(), isHit()]).toEqual([COMMITTED, ONCE, true]);
  });
});

describe('a lost message with max_pause_ms 0', () => {
  const shared = sharedRig();
  const reset = () => withoutPauses(shared());

  it.each([
    ['run', COMMITTED, ONCE],
    ['re:run', COMMITTED, ONCE],
    ['release', COMMITTED, ONCE],
    ['re:release', COMMITTED, ONCE],
    ['prepare', COMMITTED, ONCE],
    ['re:prepare', COMMITTED, ONCE],
    ['commit', COMMITTED, ONCE],
    ['re:commit', UNKNOWN, ONCE],
    ['resolve', COMMITTED, ONCE],
    ['re:resolve', COMMITTED, ONCE],
    ['forget', COMMITTED, ONCE],
  ])('%s leaves no lock, and the reply is correct', (kind, reply, values) => {
    const rig = reset();
    const isHit = rig.interceptOnce(kind, 'drop');
    const result = transfer(rig).end();
    expect([...result, isHit()]).toEqual([reply, values, true]);
  });

  it('to commit makes the gateway ask the home', () => {
    const rig = withoutPauses(coordinatorRig({ gateway: { requestTimeoutMs: 200 } }));
    rig.interceptOnce('re:commit', 'drop');
    expect(transfer(rig).end()).toEqual([COMMITTED, ONCE]);
    expect(rig.requests().slice(-4)).toEqual(['commit@quorum', 'outcome@quorum', 'resolve@quorum', 'forget@one']);
  });

  it('of a commit without participants is never taken for an abort', () => {
    const rig = reset();
    const [written, read] = rig.keys;
    const client = rig.cluster.client();
    const unknown = (): number => rig.statistics.count('multi', 'cross_partition', 'unknown');
    const before = unknown();
    rig.interceptOnce('re:commit', 'drop');
    client.post(...multi(`INCR ${written}`, `GET ${read}`));
    rig.cluster.advance(2_500);
    expect([execReply(client.socket.take()), rig.valuesOf(written)]).toEqual([UNKNOWN, ['1']]);
    expect(unknown()).toBe(before + 1);
  });
});

describe('a gateway that dies', () => {
  it.each([
    ['re:run', NEVER, { aborted: 0, committed: 0 }],
    ['re:prepare', NEVER, { aborted: 1 }],
    ['commit', NEVER, { aborted: 1 }],
    ['re:commit', ONCE, { aborted: 0 }],
    ['re:resolve', ONCE, { committed: 1 }],
  ])('at %s is replaced by another one', (kind, values, recovered) => {
    const rig = coordinatorRig();
    rig.interceptOnce(kind, 'drop', () => rig.cutOff('g1'));
    transfer(rig);
    rig.cluster.network.settle();
    expect(rig.leftovers()).not.toEqual([]);
    rig.until(() => rig.leftovers().length === 0, 2_000);
    expect(rig.valuesOf(...rig.keys.slice(0, 2))).toEqual(values);
    expect(rig.gateways[1].statistics.transactions.recovered).toMatchObject(recovered);
  });

  it('keeps its decision at the home until every participant has it', () => {
    const rig = coordinatorRig();
    const [home, first, second] = rig.keys;
    rig.intercept(({ kind, partition }) => {
      if (kind === 're:commit') rig.cutOff('g1');
      return kind === 'resolve' && partition === rig.partitionOf(second) ? 'drop' : 'deliver';
    });
    rig.cluster.client().post(...multi(`INCR ${home}`, `INCR ${first}`, `INCR ${second}`));
    rig.cluster.advance(4_000);
    expect([rig.requests().includes('forget@one'), rig.valuesOf(home, first)]).toEqual([false, ONCE]);
    rig.release();
    rig.until(() => rig.leftovers().length === 0);
    expect(rig.valuesOf(second)).toEqual(['1']);
  });
});

describe('the end of a client or gateway', () => {
  it('lets the transaction of a client that has disconnected finish', () => {
    const rig = coordinatorRig();
    rig.interceptOnce('re:run', 'keep');
    const { client } = transfer(rig);
    rig.cluster.network.settle();
    rig.gateways[0].sockets.onClose(client.session);
    rig.release();
    expect([rig.leftovers(), rig.valuesOf(...rig.keys.slice(0, 2))]).toEqual([[], ONCE]);
  });

  it('stops a gateway only when its transactions have ended', () => {
    const rig = coordinatorRig();
    rig.interceptOnce('re:prepare', 'keep');
    const { reply } = transfer(rig);
    let leftAtStop;
    rig.cluster.network.settle();
    rig.gateways[0].stop(() => (leftAtStop = rig.leftovers()));
    rig.cluster.advance(50);
    expect(leftAtStop).toBeUndefined();
    rig.release();
    expect([reply(), leftAtStop]).toEqual([COMMITTED, []]);
  });

  it('aborts at a stop what cannot finish', () => {
    const rig = coordinatorRig();
    rig.intercept(({ kind, partition }) =>
      kind === 're:run' && partition === rig.partitionOf(rig.keys[1]) ? 'drop' : 'deliver',
    );
    const { reply } = transfer(rig);
    let isStopped = false;
    rig.cluster.advance(50);
    rig.gateways[0].stop(() => (isStopped = true));
    rig.until(() => isStopped, 4_500);
    expect([reply(), rig.leftovers()]).toEqual([expect.stringMatching(/^-TRYAGAIN .*nothing was changed/), []]);
  });

  it('aborts it already while the listener waits for the client, which therefore gets a reply', () => {
    const rig = coordinatorRig({ gateway: { transactions: { ...GATEWAY_DEFAULTS.transactions, lockWaitMs: 60_000 } } });
    rig.intercept(({ kind }) => (kind === 're:run' ? 'drop' : 'deliver'));
    const { reply } = transfer(rig);
    rig.cluster.advance(50);
    rig.gateways[0].endBlockingCommands();
    rig.cluster.advance(4_500);
    expect(reply()).toMatch(/^-TRYAGAIN .*nothing was changed/);
  });

  it('leaves no lock when the store is dropped midway', () => {
    const rig = coordinatorRig();
    const admin = rig.cluster.client('g2');
    admin.post('STORE CREATE doomed');
    rig.cluster.advance(1_500);
    const client = rig.cluster.client();
    expect(client.call('SELECT doomed')).toBe('+OK\r\n');
    rig.interceptOnce('re:prepare', 'keep');
    client.post(...multi(...rig.keys.map((key) => `INCR ${key}`)));
    admin.post('STORE DROP doomed');
    rig.cluster.advance(300);
    rig.release();
    rig.cluster.advance(100);
    expect([execReply(client.socket.take()), rig.leftovers()]).toEqual([
      expect.stringMatching(/^-ERR unknown store/),
      [],
    ]);
  });
});
