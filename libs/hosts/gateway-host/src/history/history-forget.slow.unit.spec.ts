import { manyKeys } from '../whole-stack.support.spec.js';
import { AuthoredCluster, fields } from './undo.support.spec.js';

/** At `leakedAt`, all keys had their first values. Later, `u:1` and `other` were overwritten, and `u:2` was deleted. */
function leak(options = {}) {
  const cluster = new AuthoredCluster(options);
  const admin = cluster.login();
  admin.run('mset u:1 secret u:2 secret u:3 same other old');
  const leakedAt = cluster.mark();
  admin.all('mset u:1 new other new', 'del u:2');
  const forget = (words: string) => fields(admin.run(`history-forget match ${words}`));
  return { cluster, admin, leakedAt, forget, past: (key: string) => admin.run(`getat ${key} ${leakedAt}`) };
}

const ERASED = /^-TRIMMED .*HISTORY-FORGET/;

describe('HISTORY-FORGET', () => {
  it('erases earlier versions for every reader, keeps the present, and logs who ran it', () => {
    const { cluster, admin, leakedAt, forget, past } = leak();
    expect(forget('u:* dryrun')).toMatchObject({ forgotten: 2, forgotten_keys: ['u:1', 'u:2'] });
    expect(past('u:1')).toBe('secret');
    expect(forget('u:*')).toEqual({ forgotten: 2, took_ms: expect.any(Number) });
    for (const key of ['u:1', 'u:2']) expect(past(key)).toMatch(ERASED);
    expect(['u:3', 'other'].map(past)).toEqual(['same', 'old']);
    expect(JSON.stringify([admin.scan(), admin.all('history u:1', 'history u:2')])).not.toContain('secret');
    const skipped = { deleted: 0, skipped_keys: ['u:1', 'u:2'] };
    // UNDO is recorded with its pattern, so that differs from the one which must stay out of the events.
    expect(admin.undo(`from ${leakedAt} match u:?`)).toMatchObject({ set: 0, ...skipped });
    expect(fields(admin.run(`restore-to ${leakedAt} match *`))).toMatchObject({ set: 1, ...skipped });
    expect(admin.run('mget u:1 u:2 u:3 other')).toEqual(['new', null, 'same', 'old']);
    expect(forget('u:* dryrun')).toMatchObject({ forgotten: 0 });
    expect(cluster.logger.lines.filter((line) => JSON.stringify(line).includes('u:*'))).toMatchObject([
      { fields: { details: { user: 'default', address: admin.address, store: 'default', database: 0 } } },
    ]);
    expect(JSON.stringify(admin.all('store list', 'store info default', 'cluster events'))).not.toContain('u:*');
    const later = cluster.mark();
    admin.run('del u:1');
    expect(admin.run(`getat u:1 ${later}`)).toBe('new');
  });

  it('covers only the selected database, with its flushed and binary keys', () => {
    const { admin, forget, past } = leak({ partitionCount: 2 });
    admin.all('select 1', ['mset', ...[...manyKeys(5_000), '\u00ff'].flatMap((key) => [key, 'secret'])], 'flushdb');
    expect(forget('\u00ff')).toMatchObject({ forgotten: 1 });
    expect(forget('*')).toMatchObject({ forgotten: 5_000 });
    expect(JSON.stringify(admin.scan('count 1000'))).not.toContain('secret');
    admin.run('select 0');
    expect(past('u:1')).toBe('secret');
  });

  it('erases the values of keys that have expired but are not yet removed', () => {
    const { cluster, admin, forget } = leak({ nodes: 1, store: { replicas: 1 }, storage: { expirySweepEntries: 0 } });
    const keys = manyKeys(50);
    for (const key of keys) admin.run(`set ${key} secret px 1000`);
    admin.run('set key:live same ex 1000');
    const leakedAt = cluster.mark();
    cluster.advance(1_000);
    expect(admin.run('dbsize')).toBe(54);
    expect(forget('key:* dryrun')).toMatchObject({ forgotten: 50 });
    expect(forget('key:*')).toMatchObject({ forgotten: 50 });
    for (const key of keys) expect(admin.run(`getat ${key} ${leakedAt}`)).toMatch(ERASED);
    expect(admin.run(`getat key:live ${leakedAt}`)).toBe('same');
  });

  it('counts a key once although it has moved to another partition', () => {
    const { cluster, admin, forget } = leak();
    const keys = manyKeys(20);
    admin.run(['mset', ...keys.flatMap((key) => [key, 'secret'])]);
    expect(admin.run('store alter default together key: force')).toBe('OK');
    cluster.advance(3_000);
    admin.run(['del', ...keys]);
    expect(forget('key:* dryrun').forgotten_keys.toSorted()).toEqual(keys.toSorted());
    expect(forget('key:*')).toMatchObject({ forgotten: 20 });
  });

  it('completes during a failover, and holds on a node that was away', () => {
    const { cluster, admin, forget } = leak();
    const keys = manyKeys(40);
    admin.run(['mset', ...keys.flatMap((key) => [key, 'secret'])]);
    const leakedAt = cluster.mark();
    admin.run(['del', ...keys]);
    cluster.advance(2_000);
    cluster.cutOff('s1', true);
    expect(forget('*')).toMatchObject({ forgotten: 43 });
    cluster.restart('s1');
    cluster.cutOff('s2', true);
    cluster.advance(15_000);
    expect(cluster.shares[0]).toBeGreaterThan(0);
    for (const key of keys) expect(admin.run(`getat ${key} ${leakedAt}`)).toMatch(ERASED);
  });

  it('takes effect although histories do not respond, and says that it is unconfirmed', () => {
    const { cluster, admin, past } = leak({ nodes: 1, store: { replicas: 1 } });
    cluster.advance(2_000);
    const release = cluster.holdHistoryDisk('s1');
    cluster.restart('s1');
    expect(admin.run('history-forget match u:*')).toContain('16 of 16 partitions have not confirmed');
    release();
    cluster.advance(3_000);
    expect(past('u:1')).toMatch(ERASED);
    expect(past('other')).toBe('old');
  });

  it('needs write rights to the whole pattern, and names only readable keys', () => {
    const { cluster, past } = leak();
    for (const rules of ['~u:1 +@all', '%R~* +@all', '~* +@all -@dangerous'])
      expect(cluster.login('eve', { rules }).run('history-forget match u:*')).toMatch(/^-NOPERM /);
    expect(past('u:1')).toBe('secret');
    const bob = cluster.login('bob', { rules: '%W~u:* %R~u:2 +@all' });
    expect(bob.run('hc.forgettable 0 - *')).toMatch(/^-NOPERM /);
    expect(fields(bob.run('history-forget dryrun match u:*'))).toMatchObject({ forgotten_keys: ['u:2'] });
    expect(fields(bob.run('history-forget match u:*'))).toMatchObject({ forgotten: 2 });
  });

  it('refuses bad input', () => {
    const { admin, past } = leak();
    for (const words of ['dryrun match', 'match * dry', 'match a match *', '* dryrun'])
      expect(admin.run(`history-forget ${words}`)).toBe('-ERR syntax error');
    expect(admin.all('multi', 'history-forget match *', 'discard')[1]).toMatch(/not allowed inside a transaction/);
    expect(past('u:1')).toBe('secret');
  });
});
