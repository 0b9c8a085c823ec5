import { ChangeReader } from '#libs/data/change-feed';
import { COMPRESSED, LeakyCluster, MINUTE_MS, SECRET } from './erasure.support.spec.js';
import { fields } from './undo.support.spec.js';

const STANDALONE = { nodes: 1, isStandalone: true };

describe('an erasure', () => {
  it.each([
    ['one replica', { nodes: 1, store: { replicas: 1 } }],
    ['three replicas', {}],
    ['a history', { store: { historyMs: 3_600_000 } }],
    ['no persistence', { ...STANDALONE, isKept: false, store: { replicas: 1 } }],
  ])('hides the values from feeds at once, which keep their place, with %s', (_name, options) => {
    const cluster = new LeakyCluster(options);
    const { admin } = cluster;
    const [, start] = admin.run('hc.backup position default');
    admin.all(`set u:1 ${SECRET}`, 'set u:1 new', `hset u:2 f ${SECRET}`, `rpush u:3 ${SECRET}`, 'del u:2 u:3');
    admin.all('set other visible', 'select 1', 'set u:1 elsewhere', 'select 0');
    const feed = () => admin.run('xrange __changes__:default - +');
    const replay = () => admin.run(`hc.backup changes default ${start}`);
    cluster.advance(500);
    const before = { feed: feed(), replay: replay() };
    for (const read of Object.values(before)) expect(JSON.stringify(read)).toContain(SECRET);

    expect(fields(admin.run('history-forget match u:*'))).toHaveProperty('forgotten');
    admin.run('set u:4 later');
    cluster.advance(500);
    for (const text of [JSON.stringify(feed()), JSON.stringify(replay())]) {
      expect(text).not.toContain(SECRET);
      for (const value of ['visible', 'elsewhere', 'later']) expect(text).toContain(value);
    }
    const changes = feed();
    expect(changes.slice(0, -1).map(([id]) => id)).toEqual(before.feed.map(([id]) => id));
    expect(fields(changes[0][1])).toMatchObject({ key: 'u:1', cause: 'set', values_left_out: expect.anything() });
    const reader = new ChangeReader();
    const keys: string[] = [];
    const page = Buffer.from(replay().at(-1), 'latin1');
    for (reader.open(page); reader.advance();) keys.push(page.toString('latin1', reader.keyOffset, reader.valueOffset));
    expect(keys).toEqual(changes.map(([, change]) => fields(change)['key']));
    expect(admin.run('get u:1')).toBe('new');
  });

  it('covers a key that has just expired', () => {
    const cluster = new LeakyCluster({ nodes: 1, store: { replicas: 1 } });
    cluster.admin.run(`set u:1 ${SECRET} px 2`);
    cluster.advance(3);
    cluster.admin.run('history-forget match u:*');
    cluster.advance(2_000);
    const changes = cluster.admin.run('xrange __changes__:default - +');
    expect(changes.map(([, change]) => fields(change)['cause'])).toEqual(['set', 'expired']);
    expect(JSON.stringify(changes)).not.toContain(SECRET);
  });

  it('leaves the value in no file of three compressed replicas, also on a node that was down', () => {
    const cluster = new LeakyCluster({ retentionBytes: 0, store: COMPRESSED });
    cluster.eraseWhileDown('s3');
    cluster.expectErased();
  });

  it('deletes the retained files after 15 minutes, although the node restarts', () => {
    const cluster = new LeakyCluster({ ...STANDALONE, store: { replicas: 1, changes: 'off' } });
    cluster.admin.all(`set u:1 ${SECRET}`, 'save', 'del u:1', 'history-forget match u:*');
    cluster.advance(14 * MINUTE_MS);
    cluster.stopStorage('s1');
    cluster.start('s1');
    expect(cluster.filesWith(SECRET)).toHaveLength(2);
    expect(cluster.erasingNodes).toBe(1);
    cluster.advance(1.5 * MINUTE_MS);
    expect(cluster.filesWith(SECRET)).toEqual([]);
    expect(cluster.erasingNodes).toBe(0);
  });

  it.each(['memory', 'tiered'])('continues in the default store after its %s store is dropped', (engine) => {
    const cluster = new LeakyCluster({ ...STANDALONE, retentionBytes: 0, store: { replicas: 1 } });
    const { admin } = cluster;
    const team = cluster.login();
    expect(admin.all(`store create team engine ${engine}`, 'set u:1 kept')).toEqual(['OK', 'OK']);
    team.all('select team', `set u:1 ${SECRET}`, 'del u:1', 'history-forget match u:*');
    expect(admin.run('store drop team')).toBe('OK');
    expect(cluster.filesWith(SECRET)).toHaveLength(1);
    expect(cluster.erasingNodes).toBe(1);
    expect(JSON.stringify(admin.run('xrange __changes__:default - +'))).toContain('kept');
    cluster.awaitErasure();
    expect(cluster.filesWith(SECRET)).toEqual([]);
  });

  it('has ended for good after a restart, and keeps the history of other keys', () => {
    const cluster = new LeakyCluster({ nodes: 1, retentionBytes: 0, store: { replicas: 1, historyMs: 3_600_000 } });
    const { admin } = cluster;
    admin.run(`mset u:1 ${SECRET} other old`);
    const leakedAt = cluster.mark();
    admin.all('mset u:1 new other new', 'history-forget match u:*');
    cluster.awaitErasure();
    expect(cluster.filesWith(SECRET)).toEqual([]);
    cluster.stopStorage('s1');
    cluster.start('s1');
    expect(cluster.erasingNodes).toBe(0);
    expect(admin.run(`getat other ${leakedAt}`)).toBe('old');
  });
});
