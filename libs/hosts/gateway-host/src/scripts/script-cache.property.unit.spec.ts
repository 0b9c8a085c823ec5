import fc from 'fast-check';
import { latin1Bytes, sha1Hex } from '#libs/foundation/kernel';
import { ScriptCache } from './script-cache.js';

const BOUNDS = { maxCachedScripts: 8, maxCachedBytes: 8000 };
const SCRIPTS = Array.from({ length: 30 }, (_, i) => {
  // These differ only in a byte that does not choose their slot.
  const source = latin1Bytes(`x${String.fromCharCode(i)}`.padEnd([100, 100, 700, 3000, 9000][i % 5], '-'));
  return { sha: sha1Hex(source), source, flagBits: 0, declaresWrites: false };
});
const STEP = fc.tuple(fc.constantFrom('load', 'eval', 'use', 'use'), fc.constantFrom(...SCRIPTS));

it('stays within its bounds, finds only what it holds, and keeps the newest script', () => {
  fc.assert(
    fc.property(fc.array(STEP, { maxLength: 80, size: 'max' }), (steps) => {
      const cache = new ScriptCache(BOUNDS);
      for (const [action, script] of steps) {
        const { sha, source } = script;
        if (action !== 'use') cache.add(script, action === 'load');
        const found = cache.get(sha);
        if (action !== 'use') expect(found?.sha).toBe(source.length < 9000 ? sha : undefined);
        expect(cache.findSha(latin1Bytes(sha), 0)).toBe(found);
        expect([found, undefined]).toContain(cache.findRecentSource(source, 0, source.length));
        expect(cache.count).toBeLessThanOrEqual(BOUNDS.maxCachedScripts);
        expect(cache.bytes).toBeLessThanOrEqual(BOUNDS.maxCachedBytes);
      }
      const held = SCRIPTS.filter(({ sha }) => cache.get(sha) !== undefined);
      expect([cache.count, cache.bytes]).toEqual([
        held.length,
        held.reduce((sum, { source }) => sum + source.length + 256, 0),
      ]);
    }),
    { numRuns: 50 },
  );
});

it.each([true, false])('keeps a script that is in use while others pass through (loaded: %s)', (isLoaded) => {
  const cache = new ScriptCache({ ...BOUNDS, maxCachedBytes: 1 << 20 });
  const [used, ...others] = SCRIPTS;
  cache.add(used, false);
  for (const script of others) {
    expect(cache.findSha(latin1Bytes(used.sha.toUpperCase()), 0)?.sha).toBe(used.sha);
    cache.add(script, isLoaded);
  }
  expect(cache.evictions).toBe(SCRIPTS.length - BOUNDS.maxCachedScripts);
});

it.each([true, false])('evicts a new script last, even if all others were in use (loaded: %s)', (isLoaded) => {
  const cache = new ScriptCache({ ...BOUNDS, maxCachedBytes: 1 << 20 });
  for (const script of SCRIPTS.slice(0, BOUNDS.maxCachedScripts)) {
    cache.add(script, isLoaded);
    cache.get(script.sha);
  }
  const added = SCRIPTS.slice(BOUNDS.maxCachedScripts, 2 * BOUNDS.maxCachedScripts);
  for (const script of added) cache.add(script, isLoaded);
  expect(added.map(({ sha }) => cache.get(sha)?.sha)).toEqual(added.map(({ sha }) => sha));
});
