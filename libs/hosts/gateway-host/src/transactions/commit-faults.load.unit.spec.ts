// Two-phase commit while messages are late, primaries fail and partitions are unavailable.
import {
  COMMITTED,
  coordinatorRig,
  multi,
  NEVER,
  ONCE,
  transfer,
  UNKNOWN,
  withoutPauses,
} from './coordinator-rig.support.spec.js';

describe('a late message', () => {
  it.each(['run', 're:run', 'prepare', 're:prepare', 'commit', 're:commit'])('%s changes nothing', (kind) => {
    const rig = coordinatorRig();
    rig.interceptOnce(kind, 'keep');
    const { end } = transfer(rig);
    const before = end();
    rig.release();
    expect(end()).toEqual(before);
    expect([ONCE, NEVER]).toContainEqual(before[1]);
  });

  it('cannot commit a transaction that recovery has aborted', () => {
    const rig = coordinatorRig();
    let isHolding = false;
    rig.intercept(({ kind, gateway }) => {
      isHolding ||= kind === 'commit';
      return isHolding && gateway === 'g1' ? 'keep' : 'deliver';
    });
    const { end, reply } = transfer(rig);
    rig.cluster.advance(1_500);
    expect([reply(), rig.leftovers(), rig.valuesOf(...rig.keys.slice(0, 2))]).toEqual(['', [], NEVER]);
    rig.release();
    expect(end()).toEqual([COMMITTED, ONCE]);
  });
});

describe.each([true, false])('a failover (with pauses: %s)', (hasPauses) => {
  it.each([
    ['home', 're:run', COMMITTED, ONCE],
    hasPauses ? ['home', 'commit', COMMITTED, ONCE] : ['home', 'commit', UNKNOWN, NEVER],
    ['home', 're:commit', COMMITTED, ONCE],
    ['participant', 'prepare', COMMITTED, ONCE],
    ['participant', 're:prepare', COMMITTED, ONCE],
    ['participant', 'resolve', COMMITTED, ONCE],
    ['reader', 'release', COMMITTED, ONCE],
  ])('of the %s at %s applies all changes or none', (role, kind, reply, values) => {
    const rig = hasPauses ? coordinatorRig() : withoutPauses(coordinatorRig());
    const key = rig.keys[['home', 'participant', 'reader'].indexOf(role)];
    const primary = rig.primaryOf(key);
    rig.interceptOnce(kind, 'drop', () => rig.cutOff(primary));
    const { end } = transfer(rig);
    rig.until(() => rig.primaryOf(key) !== primary);
    rig.cluster.advance(500);
    expect(end()).toEqual([reply, values]);
  });

  it('of the home is recovered although the gateway has died as well', () => {
    const rig = coordinatorRig();
    const primary = rig.primaryOf(rig.keys[0]);
    rig.interceptOnce('re:commit', 'drop', () => ['g1', primary].forEach(rig.cutOff));
    transfer(rig);
    rig.until(() => rig.primaryOf(rig.keys[0]) !== primary && rig.leftovers().length === 0);
    expect(rig.valuesOf(...rig.keys.slice(0, 2))).toEqual(ONCE);
  });
});

describe('an unavailable partition', () => {
  it('fails the transaction with a definite error', () => {
    const rig = coordinatorRig({ store: { replicas: 1 } });
    rig.cutOff(rig.primaryOf(rig.keys[1]));
    const { reply } = transfer(rig);
    rig.until(() => reply() !== '');
    expect(reply()).toMatch(/^-TRYAGAIN .*nothing was changed \(last error: [A-Z]+\)\r\n$/);
    expect([rig.leftovers(), rig.valuesOf(rig.keys[0])]).toEqual([[], [null]]);
  });

  it('is not reported as success at ALL, although a majority has the decision', () => {
    const rig = coordinatorRig({ store: { consistency: 'all' } });
    const { network } = rig.cluster;
    const { rule } = network;
    let isDeciding = false;
    const replica = rig.primaryOf(rig.keys[2]);
    network.rule = (message) => (isDeciding && message.subject.includes(`.rep.${replica}.`) ? 'keep' : rule(message));
    rig.interceptOnce('commit', 'deliver', () => void (isDeciding = true));
    const { reply, end } = transfer(rig);
    rig.until(() => reply() !== '');
    rig.release();
    expect(end()).toEqual([UNKNOWN, ONCE]);
  });
});

describe('transfers between three keys', () => {
  it.each([
    ['a node is drained', (rig) => rig.cluster.client('g2').post(`CLUSTER DRAIN ${rig.primaryOf(rig.keys[1])}`)],
    ['a node joins', (rig) => rig.cluster.addStorage('s4')],
  ])('all succeed while %s', (_, disturb) => {
    const rig = coordinatorRig({ partitionCount: 8, store: { replicas: 2 } });
    const { cluster, keys } = rig;
    const clients = keys.map((key, i) => ({ ...cluster.client(`g${1 + (i % 2)}`), key, other: keys[(i + 1) % 3] }));
    const before = rig.gateways[0].routing!.tableVersion;
    const rounds = 150;
    let replies = '';
    for (let round = 0; round < rounds; round++) {
      // The participants are still prepared when the cluster changes.
      rig.intercept(({ kind }) => (kind === (round % 2 === 0 ? 'resolve' : 're:prepare') ? 'keep' : 'deliver'));
      for (const { post, key, other } of clients) post(...multi(`INCR ${key}`, `INCRBY ${other} 2`));
      if (round === 2) disturb(rig);
      cluster.advance(20);
      rig.release();
    }
    rig.until(
      () => (replies += clients.map(({ socket }) => socket.take()).join('')).match(/^(\*2|-)/gm)?.length === 3 * rounds,
    );
    rig.until(() => rig.leftovers().length === 0);
    expect(rig.gateways[0].routing!.tableVersion).toBeGreaterThan(before);
    expect([replies.match(/^-.*/gm), rig.valuesOf(...keys)]).toEqual([null, keys.map(() => String(3 * rounds))]);
  });
});
