import { ABSENT, countedKeys, defineStorageCommand, numkeysArgument } from '#libs/commands';
import { entries, OK, text, tieredStore, TierRig } from './tier-rig.support.spec.js';

/** LENGTHS numkeys key [key ...] [argument ...]: the total length of the keys' values. */
const lengths = defineStorageCommand({
  id: 3001,
  name: 'lengths',
  arity: -3,
  route: 'key',
  flags: ['readonly', 'movablekeys'],
  keys: countedKeys(1),
  keyAccess: [['RO', 'access']],
  group: 'string',
  since: 'hypercache',
  summary: 'Adds up the lengths of values.',
  complexity: 'O(N)',
  execute: ({ request, keyspace, reply }) => {
    let total = 0;
    for (let i = 0; i < (numkeysArgument(request, 1) ?? 0); i++) {
      const ref = keyspace.lookup(2 + i);
      if (ref !== ABSENT) total += keyspace.view(ref).valueLength;
    }
    reply.integer(total);
    return 'done';
  },
});

const ENTRIES = entries(1_000, 4_000);

/** A store of 1 MiB that holds 4 MB, so most of its values are on disk. */
function spilled(): TierRig {
  const rig = new TierRig(undefined, undefined, 1, [lengths]);
  for (const [key, value] of ENTRIES) expect(rig.one('set', key, value)).toBe(OK);
  rig.reads = 0;
  return rig;
}

describe('the tier gate', () => {
  it('loads the keys after numkeys and no other argument', () => {
    const rig = spilled();
    const [[a, first], [b, second], [other]] = ENTRIES.slice(300);
    expect(rig.one('lengths', '2', a, b, other)).toBe(`:${first.length + second.length}\r\n`);
    expect(rig.reads).toBe(2);
  });

  it('loads a key once, however often the command names it', () => {
    const rig = spilled();
    const [key, value] = ENTRIES[300];
    expect(rig.one('lengths', '400', ...new Array(400).fill(key))).toBe(`:${400 * value.length}\r\n`);
    expect(rig.reads).toBe(1);
  });

  it.each(['exists', 'touch'])('counts more keys than fit in memory with %s', (name) => {
    const rig = spilled();
    expect(rig.one(name, 'missing', ...ENTRIES.map(([key]) => key))).toBe(`:${ENTRIES.length}\r\n`);
    expect(rig.reads).toBe(0);
  });

  it('loads no value for a command that needs only the key, type, length or expiry', () => {
    const rig = new TierRig(undefined, undefined, 1);
    const commands = ['type', 'strlen', 'ttl', 'pttl', 'expiretime', 'pexpiretime', 'hc.pexpiretime', 'object refcount']
      .map((name) => name.split(' '))
      .flatMap((words) => ['string', 'hash', 'missing'].map((key) => [...words, key]));
    rig.one('set', 'string', 'value', 'ex', '100');
    rig.one('hset', 'hash', 'f', 'v');
    const inMemory = rig.run(commands.filter(([name]) => name !== 'strlen'));
    for (const [key, value] of ENTRIES) rig.one('set', key, value);
    rig.reads = 0;
    expect(rig.run(commands.filter(([name]) => name !== 'strlen'))).toEqual(inMemory);
    expect(rig.run(commands.filter(([name]) => name === 'strlen'))).toEqual([
      ':5\r\n',
      expect.stringMatching(/^-WRONGTYPE/),
      ':0\r\n',
    ]);
    expect(rig.reads).toBe(0);
    expect([rig.one('get', 'string'), rig.one('hlen', 'hash'), rig.reads]).toEqual([text('value'), ':1\r\n', 2]);
  });

  it('changes the expiry of a key on disk without loading it, and keeps the change through a restart', () => {
    const rig = spilled();
    rig.checkpoint();
    const changes = [
      'expire key300 100',
      'pexpire key301 50',
      'expire key302 100',
      'persist key302',
      'expireat key303 0',
    ];
    expect(rig.run(changes.map((line) => line.split(' ')))).toEqual(changes.map(() => ':1\r\n'));
    expect(rig.one('expire', 'key300', '5', 'gt')).toBe(':0\r\n');
    expect(rig.reads).toBe(0);
    rig.bench.time.advance(2_000);
    rig.kill();
    expect(rig.run([300, 301, 302, 303].map((nth) => ['ttl', `key${nth}`]))).toEqual([
      ':98\r\n',
      ':-2\r\n',
      ':-1\r\n',
      ':-2\r\n',
    ]);
    expect([rig.one('get', 'key300'), rig.one('ttl', 'key300')]).toEqual([text(ENTRIES[300][1]), ':98\r\n']);
  });

  it('lets EXISTS see the end of a hash on disk whose fields have all expired', () => {
    const rig = new TierRig(undefined, undefined, 1);
    rig.one('hsetex', 'hash', 'px', '5000', 'fields', '1', 'f', 'v');
    for (const [key, value] of ENTRIES) rig.one('set', key, value);
    rig.reads = 0;
    expect([rig.one('exists', 'hash'), rig.reads]).toEqual([':1\r\n', 0]);
    rig.bench.time.advance(5_000);
    expect([rig.one('exists', 'hash'), rig.reads]).toEqual([':0\r\n', 0]);
  });

  it('lets EXISTS see the end of such a hash after a restart too', () => {
    const rig = new TierRig(undefined, undefined, 1);
    rig.one('hsetex', 'hash', 'px', '5000', 'fields', '1', 'f', 'v');
    for (const [key, value] of ENTRIES) rig.one('set', key, value);
    rig.checkpoint();
    rig.kill();
    rig.bench.time.advance(5_000);
    expect(rig.one('exists', 'hash')).toBe(':0\r\n');
  });

  it.each([false, true])('counts only the hashes on disk that have a field left (restarted: %s)', (isRestarted) => {
    const rig = new TierRig(tieredStore({ policy: 'lru' }), undefined, 1);
    const keysOf = (name: string) => Array.from({ length: 10 }, (_, i) => `${name}${i}`);
    const [lasting, later, ended] = ['lasting', 'later', 'ended'].map(keysOf);
    const all = [...lasting, ...later, ...ended];
    for (const key of all) {
      const fields = Array.from({ length: key.endsWith('0') ? 600 : 2 }, (_, i) => [`f${i}`, 'v']);
      rig.one('hsetex', key, 'px', '5000', 'fields', String(fields.length), ...fields.flat());
    }
    for (const key of lasting) rig.one('hset', key, 'g', 'v');
    for (const key of later) rig.one('hsetex', key, 'px', '60000', 'fields', '1', 'g', 'v');
    for (const [key, value] of ENTRIES) rig.one('set', key, value);
    rig.checkpoint();
    if (isRestarted) rig.kill();
    rig.bench.time.advance(5_000);
    expect(all.filter((key) => rig.tier.find(0, 0, Buffer.from(key), 0, key.length) === ABSENT)).toEqual([]);
    const { hits } = rig.tier.statistics;
    expect([rig.one('exists', ...all), rig.count()]).toEqual([':20\r\n', ENTRIES.length + 20]);
    rig.bench.time.advance(60_000);
    expect([rig.one('touch', ...all), rig.tier.statistics.hits]).toEqual([':10\r\n', hits]);
    rig.kill();
    expect(rig.count()).toBe(ENTRIES.length + 10);
  });

  it('charges the store at once for the memory that expiries add to keys on disk', () => {
    const rig = spilled();
    // With free memory, no demotion settles the charge.
    rig.run(ENTRIES.slice(700).map(([key]) => ['del', key]));
    rig.bench.time.advance(5_000);
    const [storeBytes, keyBytes] = [rig.engine.usedBytes, rig.tier.keys.usedBytes];
    rig.run(ENTRIES.slice(100, 600).map(([key]) => ['expire', key, '100']));
    const addedBytes = rig.tier.keys.usedBytes - keyBytes;
    expect(addedBytes).toBeGreaterThan(0);
    expect(rig.engine.usedBytes - storeBytes).toBe(addedBytes);
  });

  it('evicts a key on disk later if it was touched', () => {
    const rig = new TierRig(tieredStore({ maxDiskBytes: 2 ** 21 }), undefined, 1);
    for (const [key, value] of ENTRIES.slice(0, 500)) rig.one('set', key, value);
    rig.one('touch', 'key5');
    for (const [key, value] of ENTRIES.slice(500, 900)) rig.one('set', key, value);
    expect([rig.one('exists', 'key5'), rig.one('exists', 'key6')]).toEqual([':1\r\n', ':0\r\n']);
  });

  it('loads no value that a command overwrites', () => {
    const rig = spilled();
    expect(rig.one('set', 'key300', 'v')).toBe(OK);
    expect(rig.one('del', 'key301')).toBe(':1\r\n');
    expect(rig.reads).toBe(0);
    expect(rig.one('set', 'key302', 'v', 'xx')).toBe(OK);
    expect(rig.reads).toBe(1);
  });
});
