import { AuthoredCluster } from './undo.support.spec.js';

describe('what UNDO reports as missing', () => {
  let cluster, admin, bad, from;
  const undo = (more = '', client = admin, pattern = '*') =>
    client.undo(`from ${from} user bad match ${pattern} whole ${more}`.trim());
  const gapsOf = (reply) =>
    Object.fromEntries(Object.entries(reply).filter(([name]) => /^(missing|evicted|warning)/.test(name)));

  beforeEach(() => {
    cluster = new AuthoredCluster({ partitionCount: 4 });
    [admin, bad] = [cluster.login('default', { gateway: 'g2' }), cluster.login('bad')];
    admin.all('select 2', 'set a 2', 'select 5', 'set b 5', 'select 7', 'set c 7', 'del c', 'select 0', 'set a 0');
    admin.all('ft.create one schema t text', 'ft.create two schema t text');
    from = cluster.mark();
  });

  it('names the databases and indexes of a FLUSHALL until they are back', () => {
    bad.run('flushall');
    const missing = { missing_databases: [2, 5], missing_indexes: ['one', 'two'] };
    expect(gapsOf(undo('dryrun'))).toEqual({ ...missing, warning: expect.stringContaining('SREM') });
    expect(gapsOf(undo())).toEqual(missing);
    admin.all('ft.create one schema t text', 'select 2');
    expect(gapsOf(undo())).toEqual({ missing_databases: [5], missing_indexes: ['two'] });
    admin.all('select 0', 'ft.create two schema t text', 'ft.dropindex two', 'select 5');
    expect(gapsOf(undo())).toEqual({});
  });

  it('names no database for a FLUSHDB, and indexes only in database 0', () => {
    bad.run('flushdb');
    cluster.mark();
    bad.all('select 2', 'flushdb');
    expect(gapsOf(undo())).toEqual({ missing_indexes: ['one', 'two'] });
    admin.run('select 2');
    expect(gapsOf(undo())).toEqual({});
  });

  it('ignores a flush that is not selected', () => {
    admin.run('flushall');
    bad.run('set a bad');
    expect(gapsOf(undo('dryrun'))).toEqual({});
  });

  it('names only what the user may see', () => {
    bad.run('flushall');
    const gapsFor = (rules) => gapsOf(undo('', cluster.login('app', { rules }), 'a*'));
    expect(gapsFor('~a* +@all')).toEqual({ missing_databases: [2] });
    expect(gapsFor('~* +@all -select -ft._list')).toEqual({});
  });

  it('counts the evicted keys, and names the readable ones', () => {
    const keys = (prefix) => Array.from({ length: 100 }, (_, i) => `${prefix}:${i}`);
    const fill = (names) => names.forEach((key) => admin.run(['set', key, 'v'.repeat(20_000)]));
    admin.all('flushall', 'store alter default maxmemory 6mb');
    fill([...keys('old'), ...keys('older')]);
    from = cluster.mark();
    bad.run('flushall');
    fill(keys('new').flatMap((key) => [key, `secret:${key}`]));
    expect(admin.run('dbsize')).toBe(200);
    const {
      set,
      evicted,
      evicted_keys: named,
    } = undo('', cluster.login('app', { rules: '~old* %R~new* +@all' }), 'old*');
    expect(evicted).toBeGreaterThan(named.length);
    expect(evicted).toBeLessThanOrEqual(200 + set - admin.run('dbsize'));
    expect(admin.run(['exists', ...named])).toBe(0);
    expect(named.join()).toContain('new:');
    expect(named.join()).not.toContain('secret');
  });
});
