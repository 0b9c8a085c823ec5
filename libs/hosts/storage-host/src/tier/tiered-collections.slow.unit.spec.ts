import { TierRig, text, tieredStore } from './tier-rig.support.spec.js';

const fields = (count: number): string[] => Array.from({ length: count }, (_, i) => [`f${i}`, 'v'.repeat(100)]).flat();

describe('collections in a tiered store', () => {
  it('keep a module type on disk', () => {
    const rig = new TierRig(tieredStore({ policy: 'lru' }), {});
    rig.one('bf.add', 'filter', 'a');
    for (let i = 0; i < 600; i++) rig.one('hset', `small${i}`, ...fields(30));
    const { reads } = rig;
    expect([rig.one('type', 'filter'), rig.one('bf.exists', 'filter', 'a')]).toEqual(['+MBbloom--\r\n', ':1\r\n']);
    expect(rig.reads).toBeGreaterThan(reads);
  });

  it.each(['lru', 'w-tinylfu'] as const)('move to disk whether packed or large: %s', (policy) => {
    const rig = new TierRig(tieredStore({ policy }), {});
    for (let i = 0; i < 20; i++) rig.one('hset', `large${i}`, ...fields(130));
    for (let i = 0; i < 300; i++) expect(rig.one('hset', `small${i}`, ...fields(30))).toBe(':30\r\n');
    for (let i = 0; i < 20; i++) expect(rig.one('hlen', `large${i}`)).toBe(':130\r\n');
    for (let i = 0; i < 300; i += 25) expect(rig.one('hset', `small${i}`, 'f0', 'new', 'more', '1')).toBe(':1\r\n');
    expect(rig.one('hget', 'small0', 'f1')).toBe(text('v'.repeat(100)));
    expect(rig.reads).toBeGreaterThan(0);
  });

  it('hold several times the memory in large ones, also after a restart', () => {
    const rig = new TierRig();
    const keys = Array.from({ length: 200 }, (_, i) => `large${i}`);
    for (const key of keys) expect(rig.one('hset', key, ...fields(130))).toBe(':130\r\n');
    rig.checkpoint();
    for (const key of keys) expect(rig.one('hset', key, 'own', key)).toBe(':1\r\n');
    rig.kill();
    for (const key of keys)
      expect([rig.one('hlen', key), rig.one('hget', key, 'own')]).toEqual([':131\r\n', text(key)]);
  });

  it('refuse writes when those that are too large for the disk fill the memory, and lose none', () => {
    const rig = new TierRig(tieredStore({ memoryLimitBytes: 24 * 2 ** 20 }), {});
    const pairs = Array.from({ length: 50 }, (_, i) => [`f${i}`, 'v'.repeat(100_000)]).flat();
    const replies = Array.from({ length: 6 }, (_, i) => rig.one('hset', `large${i}`, ...pairs));
    expect(replies[0]).toBe(':50\r\n');
    expect(replies.at(-1)).toMatch(/^-OOM/);
    expect(replies.map((_, i) => rig.one('hlen', `large${i}`))).toEqual(
      replies.map((reply) => (reply.startsWith('-OOM') ? ':0\r\n' : ':50\r\n')),
    );
  });
});
