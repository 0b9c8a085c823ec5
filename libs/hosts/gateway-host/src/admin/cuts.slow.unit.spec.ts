/** The protocol of a backup's cut: its pause, transactions in doubt, leases and failures. */
import { LAST_BACKUP_PATH } from '#libs/control/cluster';
import { coordinatorRig, transfer } from '../transactions/coordinator-rig.support.spec.js';
import { formed, manyKeys } from '../whole-stack.support.spec.js';
import { beginCut, connect, cutOf, cutStepOf, heldBy, NOTHING_HELD } from './cuts-rig.support.spec.js';

/** Begins a cut at g1, and keeps the messages of one step from the given nodes. */
function stalledAt(step: string, rig: ReturnType<typeof coordinatorRig>, nodes = ['s1', 's2', 's3']) {
  const { cluster } = rig;
  const isKept = (message) => cutStepOf(message) === step && nodes.some((node) => message.subject.endsWith(node));
  const admin = connect(cluster);
  cluster.network.rule = (message) => (isKept(message) ? 'keep' : 'deliver');
  admin.post('HC.BACKUP BEGIN');
  cluster.network.settle();
  expect(cluster.network.kept).toHaveLength(nodes.length);
  return admin;
}

describe('the pause of a cut', () => {
  it('keeps a node that is ahead from acknowledging a write that a later write depends on', () => {
    const rig = coordinatorRig();
    const [early, late] = rig.keys;
    const writer = connect(rig.cluster, 'g2');
    const admin = stalledAt('pause', rig, [rig.primaryOf(late)]);
    expect(writer.call(`SET ${early} 1`)).toBe('');
    expect(connect(rig.cluster, 'g2').call(`SET ${late} 2`)).toBe('+OK\r\n');
    rig.release();
    expect(writer.collect(1)).toEqual(['OK']);
    expect(cutOf(rig.cluster, admin.collect(1)[0]).reading().finish().strings).toEqual({ [late]: '2' });
  });

  it('keeps the order of a pipeline, and reports its length', () => {
    const rig = coordinatorRig();
    const [key] = rig.keys;
    const writer = connect(rig.cluster, 'g2');
    const admin = stalledAt('take', rig);
    const commands = [`SET ${key} 5`, 'FLUSHALL', 'MULTI', `INCR ${key}`, 'EXEC', `INCR ${key}`, 'DBSIZE'];
    expect(writer.call(...commands)).toBe('');
    rig.cluster.advance(40);
    rig.release();
    expect(writer.collect(commands.length)).toEqual(['OK', 'OK', 'OK', 'QUEUED', [1], 2, 1]);
    expect(admin.collect(1)[0].slice(1)).toEqual([4, 40_000]);
  });

  it('ends by itself if the gateway dies, and the cut cannot be taken afterwards', () => {
    const rig = coordinatorRig();
    const writer = connect(rig.cluster, 'g2');
    const admin = stalledAt('take', rig);
    writer.post(`SET ${rig.keys[0]} 1`);
    rig.cluster.advance(200);
    expect(writer.socket.take()).toBe('');
    rig.cluster.advance(100);
    expect([writer.socket.take(), heldBy(rig.cluster)]).toEqual(['+OK\r\n', NOTHING_HELD]);
    rig.release();
    expect(admin.collect(1)[0].message).toMatch(/^TRYAGAIN the cut was not taken: not all storage nodes paused/);
  });

  it('does not begin while a primary is silent', () => {
    const rig = coordinatorRig();
    const writer = connect(rig.cluster, 'g2');
    stalledAt('open', rig, [rig.primaryOf(rig.keys[1])]);
    expect(writer.call(`SET ${rig.keys[0]} 1`)).toBe('+OK\r\n');
    rig.cutOff('g1');
    rig.cluster.advance(5_100);
    expect(heldBy(rig.cluster)).toEqual(NOTHING_HELD);
  });

  it('ends when too many bytes wait', () => {
    const rig = coordinatorRig();
    const writers = [connect(rig.cluster, 'g2'), connect(rig.cluster, 'g1')];
    const admin = stalledAt('take', rig);
    for (const writer of writers) writer.post(['SET', rig.keys[0], 'x'.repeat(33 * 2 ** 20)]);
    rig.cluster.network.settle();
    rig.release();
    expect(admin.collect(1)[0].message).toContain('too many operations were waiting');
    expect(writers.map((writer) => writer.collect(1)[0])).toEqual(['OK', 'OK']);
  });
});

describe('a transaction across partitions', () => {
  it.each([
    ['re:run', false],
    ['re:prepare', false],
    ['commit', false],
    ['re:commit', true],
    ['resolve', true],
    ['forget', true],
  ])('that is at %s during the cut is whole or absent', (kind, isInCut) => {
    const rig = coordinatorRig();
    const [home, participant] = rig.keys;
    const isHit = rig.interceptOnce(kind, 'keep');
    const running = transfer(rig);
    rig.until(isHit);
    const cut = cutOf(rig.cluster, connect(rig.cluster, 'g2').ask('HC.BACKUP BEGIN')[0]);
    const reading = cut.reading('default', 'g2');
    reading.step();
    rig.release();
    expect(running.end()[1]).toEqual(['1', '1']);
    connect(rig.cluster).ask(`INCR ${home}`, `INCR ${participant}`);
    expect(reading.finish().strings).toEqual(isInCut ? { [home]: '1', [participant]: '1' } : {});
  });

  it('whose gateway died after the decision is read once another gateway has finished it', () => {
    const rig = coordinatorRig();
    const [home, participant] = rig.keys;
    const isHit = rig.interceptOnce('re:commit', 'drop', () => rig.cutOff('g1'));
    transfer(rig);
    rig.until(isHit);
    const { ask } = connect(rig.cluster, 'g2');
    const { strings } = cutOf(rig.cluster, ask('HC.BACKUP BEGIN')[0]).reading('default', 'g2').finish();
    expect(strings).toEqual({ [home]: '1', [participant]: '1' });
  });

  it('that is decided but not applied holds back the log positions, which stay those of the cut', () => {
    const rig = coordinatorRig();
    const isHit = rig.interceptOnce('resolve', 'keep');
    const running = transfer(rig);
    rig.until(isHit);
    const { ask } = connect(rig.cluster, 'g2');
    const logs = `HC.BACKUP LOGS default ${cutOf(rig.cluster, ask('HC.BACKUP BEGIN')[0]).id}`;
    expect(ask(logs)[0].message).toBe('TRYAGAIN a transaction is being finished');
    rig.release();
    running.end();
    const positions = () =>
      ask(logs)[0]
        .map((line) => Buffer.from(line).toString().split(' ', 4).join())
        .toSorted();
    const before = positions();
    ask(`INCR ${rig.keys[0]}`);
    expect(positions()).toEqual(before);
  });

  it('that is decided but not applied fails the cut if its store is flushed', () => {
    const rig = coordinatorRig();
    const isHit = rig.interceptOnce('resolve', 'keep');
    transfer(rig);
    rig.until(isHit);
    const { ask } = connect(rig.cluster, 'g2');
    const cut = cutOf(rig.cluster, ask('HC.BACKUP BEGIN')[0]);
    ask('FLUSHALL');
    expect(() => cut.reading('default', 'g2').finish()).toThrow('the store default was flushed');
  });
});

describe('a cut', () => {
  it('is lost with a partition that changes its primary, even if it returns', () => {
    const rig = coordinatorRig();
    const [key, other] = rig.keys;
    const [first, second] = [rig.primaryOf(key), rig.primaryOf(other)];
    const { ask } = connect(rig.cluster);
    const cut = beginCut(rig.cluster);
    for (const target of [second, first]) {
      expect(ask(`CLUSTER FAILOVER ${rig.partitionOf(key)} ${target}`)).toEqual(['OK']);
      rig.cluster.advance(2_000);
      expect([rig.primaryOf(key), ...ask(`SET ${key} 1`)]).toEqual([target, 'OK']);
    }
    expect(() => cut.reading().finish()).toThrow(/^ERR the cut is lost: partition \d has moved or failed over/);
  });

  it('is not read from a primary that has lost its majority', () => {
    const rig = coordinatorRig();
    const { id } = beginCut(rig.cluster);
    const { ask } = connect(rig.cluster);
    for (const key of rig.keys.slice(1)) rig.cutOff(rig.primaryOf(key));
    rig.cluster.advance(800);
    const [reply] = ask(`HC.CUTREAD ${rig.partitionOf(rig.keys[0]) * 2 ** 39} ${id} 0`);
    expect(reply.code).toBe('NOREPLICAS');
  });

  it('repeats a chunk, also through another gateway', () => {
    const cluster = formed({ nodes: 1, partitionCount: 1 });
    cluster.addGateway('g2');
    cluster.advance(1_000);
    const [first, second] = [connect(cluster), connect(cluster, 'g2')];
    first.ask('SET a 1');
    const { id } = beginCut(cluster);
    const [chunk] = first.ask(`HC.CUTREAD 0 ${id} 0`);
    const replies = second.ask(...[0, 7, 1, 1].map((index) => `HC.CUTREAD 0 ${id} ${index}`));
    expect(replies).toEqual([chunk, expect.objectContaining({ message: 'ERR the next chunk is 1' }), null, null]);
  });

  it('lasts while it is renewed, and frees everything when its client has gone', () => {
    const cluster = formed({ nodes: 1, partitionCount: 4 });
    const { ask } = connect(cluster);
    ask(['RPUSH', 'list', ...manyKeys(20_000)], 'SET a 1');
    const cut = beginCut(cluster);
    ask('LPOP list', 'SET a 2');
    cluster.advance(40_000);
    expect(ask(`HC.BACKUP RENEW ${cut.id}`)).toEqual(['OK']);
    cluster.advance(40_000);
    expect(heldBy(cluster)).toEqual({ cuts: 1, bytes: expect.any(Number), frozen: 1, observers: 1 });
    cluster.advance(21_000);
    expect(heldBy(cluster)).toEqual(NOTHING_HELD);
    expect(() => cut.reading().finish()).toThrow('the lease has expired');
  });

  it('fails at its memory bound without failing a write or a smaller cut', () => {
    const cluster = formed({ nodes: 1, partitionCount: 4, storage: { nodeMemoryBytes: 200 * 2 ** 20 } });
    const { ask } = connect(cluster);
    ask('STORE CREATE small');
    const keys = manyKeys(7);
    for (const key of keys) expect(ask(`SETRANGE ${key} 10000000 x`)).toEqual([10_000_001]);
    const [large, small] = [beginCut(cluster, 'default'), beginCut(cluster, 'small')];
    expect(ask(...keys.map((key) => `DEL ${key}`))).toEqual(keys.map(() => 1));
    expect(() => large.reading().finish()).toThrow(/more than 67108864 bytes .* changed before they were read/);
    expect([small.reading('small').finish().content, heldBy(cluster).bytes]).toEqual([{}, 0]);
    expect(() => small.reading().finish()).toThrow('it does not cover the store default');
  });

  it('is refused while four others are in use', () => {
    const cluster = formed({ nodes: 2, partitionCount: 4 });
    const { ask } = connect(cluster);
    const cuts = [1, 2, 3, 4].map(() => beginCut(cluster));
    expect(() => beginCut(cluster)).toThrow(/^BUSY 4 backups/);
    cluster.advance(15_000);
    ask(`HC.BACKUP RENEW ${cuts[0].id}`);
    cuts.push(beginCut(cluster));
    expect(cuts[0].reading().finish().content).toEqual({});
    expect(() => cuts[1].reading().finish()).toThrow('the cut is lost');
    for (const { id } of cuts) expect(ask(`HC.BACKUP END ${id}`)).toEqual(['OK']);
    expect(heldBy(cluster)).toEqual(NOTHING_HELD);
    expect(() => beginCut(cluster, 'missing')).toThrow("no such store 'missing'");
  });

  it('covers only stores that its user may read', () => {
    const cluster = formed({ nodes: 1, partitionCount: 4 });
    const { ask } = connect(cluster);
    ask('STORE CREATE own', 'ACL SETUSER saver on nopass store=own ~* +@all');
    cluster.advance(200);
    ask('AUTH saver x', 'SELECT own');
    const replies = ask('HC.BACKUP BEGIN', 'HC.BACKUP BEGIN own default', 'HC.BACKUP BEGIN own');
    expect(replies.map(({ code }) => code)).toEqual(['NOPERM', 'NOPERM', undefined]);
  });
});

it('records the time of a backup for every gateway', () => {
  const rig = coordinatorRig();
  const value = String(Math.floor(rig.cluster.network.time.wallMs()));
  expect(connect(rig.cluster).ask('HC.BACKUP RECORD')).toEqual(['OK']);
  rig.cluster.advance(500);
  expect(rig.gateways[1].routing!.table.settings).toEqual([{ path: LAST_BACKUP_PATH, value }]);
});
