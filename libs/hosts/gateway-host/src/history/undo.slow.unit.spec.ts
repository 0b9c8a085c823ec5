import { subjectsOf } from '#libs/protocol/wire';
import { decoder } from '../transactions/coordinator-rig.support.spec.js';
import { manyKeys } from '../whole-stack.support.spec.js';
import { AuthoredCluster, fields } from './undo.support.spec.js';

/** `good` has stored the keys `a` to `d`, and then `from` has passed. */
function incident(options = {}) {
  const cluster = new AuthoredCluster(options);
  const [good, bad, admin] = [cluster.login('good'), cluster.login('bad'), cluster.login()];
  good.run('mset a 1 b 2 c 3 d 4');
  const from = cluster.mark();
  return { cluster, good, bad, admin, from, undo: (more = 'match *') => admin.undo(`from ${from} user bad ${more}`) };
}

describe('UNDO', () => {
  it('undoes one user, names the keys that others have changed since, and can be repeated and undone', () => {
    const { cluster, good, bad, admin, from, undo } = incident();
    bad.all('del a b', 'incr c', 'incr c', 'set junk 1');
    good.all('set b new', 'set fresh 1', 'incr d');
    const names = { set_keys: ['a', 'c'], deleted_keys: ['junk'], conflict_keys: ['b'] };
    expect(undo('match * dryrun')).toMatchObject({ set: 2, deleted: 1, conflicts: 1, from_ms: from, ...names });
    expect(admin.run('exists a')).toBe(0);
    const before = cluster.mark();
    const { until_ms: until, ...result } = undo();
    expect(result).toMatchObject({ set: 2, deleted: 1, left: 0, conflicts: 1, conflict_keys: ['b'] });
    expect(admin.run('mget a b c d junk fresh')).toEqual(['1', 'new', '3', '5', null, '1']);
    expect(admin.latest('a')).toMatchObject({ user: 'default', addr: admin.address, command: 'undo' });
    expect(undo(`until ${until} match *`)).toMatchObject({ set: 0, deleted: 0, left: 3, conflicts: 1 });
    expect(admin.undo(`from ${before} user default match *`)).toMatchObject({ set: 2, deleted: 1 });
    expect(admin.run('mget a c junk')).toEqual([null, '5', '1']);
  });

  it('leaves a key alone if another change lies between or after the selected ones, even with the same value', () => {
    const { cluster, good, bad, admin, undo } = incident();
    bad.run('mset a x b x c x');
    good.all('set a y', 'set b x');
    bad.run('set a z');
    const until = cluster.mark();
    bad.run('set c later');
    expect(undo(`until ${until} match *`)).toMatchObject({ set: 0, conflict_keys: ['a', 'b', 'c'] });
    expect(admin.run('mget a b c')).toEqual(['z', 'x', 'later']);
  });

  it('undoes an EXPIRE after the key or field has expired', () => {
    const { cluster, good, bad, admin, undo } = incident();
    good.all('hset h f 1 g 2', 'set short 1 px 500');
    bad.all('pexpire a 10', 'expire b -1', 'hpexpire h 10 fields 1 f', 'persist short');
    cluster.advance(1_000);
    expect(undo()).toMatchObject({ set: 3, deleted: 1, conflicts: 0 });
    expect(admin.all('mget a b short', 'ttl a', 'hget h f')).toEqual([['1', '2', null], -1, '1']);
  });

  it('brings back the flushed keys that nobody has written since, but not past a flush of someone else', () => {
    const { good, bad, admin, undo } = incident();
    good.run('del d');
    bad.run('flushall');
    good.run('mset b new d new fresh 1');
    expect(undo()).toMatchObject({ set: 2, deleted: 0, conflict_keys: ['b'] });
    expect(admin.run('mget a b c d fresh')).toEqual(['1', 'new', '3', 'new', '1']);
    bad.run('incr fresh');
    good.run('flushall');
    expect(undo('match fresh')).toMatchObject({ set: 0, conflict_keys: ['fresh'] });
  });

  it('restores large collections, and a key with many changes', () => {
    const { good, bad, admin, undo } = incident();
    good.all(['sadd', 'set', ...manyKeys(10_000)], ['sadd', '{t}1', ...manyKeys(600)]);
    bad.all('spop set 100', 'rename {t}1 {t}2');
    bad.call(...Array.from({ length: 3_000 }, () => 'incr a'));
    expect(undo()).toMatchObject({ set: 3, deleted: 1, skipped: 0 });
    expect(admin.all('scard set', 'scard {t}1', 'get a')).toEqual([10_000, 600, '1']);
    expect(undo()).toMatchObject({ left: 4, conflicts: 0 });
  });

  it.each(['set a mine', 'flushall'])('does not overwrite a %s that arrives while it reads the history', (write) => {
    for (let turns = 0; turns < 12; turns++) {
      const { cluster, good, bad, admin, from } = incident({ nodes: 1, partitionCount: 1, store: { replicas: 1 } });
      bad.run('incr a');
      cluster.advance(10);
      cluster.pauseDisks();
      admin.call(`undo from ${from} user bad match a`);
      for (let i = 0; i < turns; i++) cluster.stepDisks();
      good.call(write);
      cluster.resumeDisks();
      admin.reply();
      expect(admin.run('get a')).toBe(write === 'flushall' ? null : 'mine');
    }
  });

  it('includes an acknowledged transaction that some participants have yet to apply', () => {
    const { cluster, admin, from } = incident();
    const bad = cluster.login('bad', { gateway: 'g2' });
    const decode = decoder();
    cluster.network.rule = (message) => (decode(message).some(({ kind }) => kind === 'resolve') ? 'keep' : 'deliver');
    expect(bad.all('multi', 'mset a x b x c x d x', 'exec')[2]).toEqual(['OK']);
    expect(cluster.network.kept).not.toEqual([]);
    admin.call(`undo from ${from} user bad match *`);
    cluster.advance(1_500);
    cluster.network.release();
    expect(fields(admin.reply())).toMatchObject({ set: 4, conflicts: 0 });
    expect(admin.run('mget a b c d')).toEqual(['1', '2', '3', '4']);
  });

  it('has the rights of RESTORE-TO, and refuses bad input', () => {
    const { cluster, admin, from } = incident();
    const bob = cluster.login('bob', { rules: '~user:* +@all' });
    expect(bob.run(`undo from ${from} match *`)).toMatch(/^-NOPERM /);
    expect(bob.undo(`from ${from} match user:*`)).toMatchObject({ set: 0 });
    expect(cluster.login('eve', { rules: '~* +@all -@dangerous' }).run(`undo from ${from} match *`)).toMatch(
      /^-NOPERM /,
    );
    const errors = {
      'from -1s user a': 'needs FROM and MATCH',
      'until -1s match *': 'needs FROM and MATCH',
      'from -1s until -2s match *': 'UNTIL is before FROM',
      'from -1s match a match *': 'syntax',
      'from soon match *': 'a time is',
      'from -1h match *': 'TRIMMED first=',
    };
    for (const [options, error] of Object.entries(errors)) expect(admin.run(`undo ${options}`)).toContain(error);
    expect(admin.all('multi', 'undo from -1s match *', 'discard')[1]).toMatch(/not allowed inside a transaction/);
  });
});

describe('UNDO of RENAME, MOVE and SWAPDB', () => {
  it('undoes both keys, also in chains and across databases', () => {
    const { bad, admin, undo } = incident();
    bad.all('rename a x*', 'rename x* b', 'move c 1', 'select 1', 'move c 2');
    expect(undo('match * dryrun')).toMatchObject({ set_keys: ['a', 'b', 'c'], deleted_keys: ['c'], left: 2 });
    expect(undo()).toMatchObject({ set: 3, deleted: 1, conflicts: 0 });
    expect(admin.all('mget a b c x*', 'select 2', 'dbsize')).toEqual([['1', '2', '3', null], 'OK', 0]);
  });

  it('undoes neither if one has changed since, or does not match', () => {
    const { good, bad, admin, undo } = incident();
    bad.all('rename a x', 'rename b y', 'move c 1');
    good.all('set x new', 'select 1', 'set c new');
    expect(undo('match [a-x]')).toMatchObject({ set: 0, deleted: 0, conflict_keys: ['a', 'b', 'c', 'c', 'x'] });
    expect(admin.run('mget a b c x y')).toEqual([null, null, null, 'new', '2']);
  });

  it('keeps the keys together when the undo is undone', () => {
    const { cluster, good, bad, admin, undo } = incident();
    bad.all('rename a x', 'rename b y', 'rename y c');
    const again = `from ${cluster.mark()} user default match`;
    undo();
    good.run('set x new');
    expect(admin.undo(`${again} [abx]`)).toMatchObject({ set: 0, deleted: 0, conflict_keys: ['a', 'b', 'x'] });
    expect(admin.undo(`${again} *`)).toMatchObject({ set: 1, deleted: 1, conflict_keys: ['a', 'x'] });
    expect(admin.run('mget a x b y c')).toEqual(['1', 'new', null, null, '2']);
    expect(admin.run('hc.restoreex 0 apply 0 0 - - from 0 pairs junk')).toMatch(/syntax/);
  });

  it('undoes SWAPDB in both databases', () => {
    const { good, bad, admin, undo } = incident({ isStandalone: true, nodes: 1, store: { replicas: 1 } });
    good.all('select 1', 'mset a one e five');
    expect(bad.run('swapdb 0 1')).toBe('OK');
    expect(undo()).toMatchObject({ set: 6, deleted: 4, conflicts: 0 });
    expect([admin.run('mget a b e'), good.run('mget a b e')]).toEqual([
      ['1', '2', null],
      ['one', null, 'five'],
    ]);
  });

  it('changes the first key back if a write gets ahead of the second', () => {
    const { cluster, good, bad, admin, from } = incident();
    bad.run('rename a x');
    const operations = subjectsOf('t').operations('');
    let steps = 0;
    cluster.network.rule = ({ subject, payload }) => {
      if (subject.startsWith(operations) && Buffer.from(payload).includes('PAIRS') && ++steps === 1)
        cluster.network.time.endOfTurn(() => good.post('set x new'));
      return 'deliver';
    };
    expect(fields(admin.run(`undo from ${from} user bad match * key-by-key`))).toMatchObject({
      set: 0,
      conflict_keys: ['a', 'x'],
    });
    expect([steps, admin.run('mget a x')]).toEqual([3, [null, 'new']]);
  });
});
