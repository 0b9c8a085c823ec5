/** A store that evicts only entries with an expiry, and is nearly full of others. */
import { MIB } from '../storage-bench.support.spec.js';
import { MemoryRig, OK, storeOf } from './memory-rig.support.spec.js';

const PAGE = 'p'.repeat(2_000);
const lock = (name: string, owner: string): string[] => ['set', name, owner, 'NX', 'PX', '60000'];

function filled(policy: 'lru' | 'ttl-only', share: number, commandOf: (nth: number) => string[]): MemoryRig {
  const rig = new MemoryRig([storeOf('general', { memoryLimitBytes: MIB, policy, evictionScope: 'volatile' })]);
  expect(rig.run(...lock('early', 'first'))).toBe(OK);
  for (let nth = 0; rig.store().engine.usedBytes < share * MIB; nth++)
    expect(rig.run(...commandOf(nth))).toMatch(/^[+:]/);
  return rig;
}

describe('a store that evicts only entries with an expiry', () => {
  const page = (nth: number): string[] => ['set', `page${nth}`, PAGE];

  it.each([
    ['lru', 0.92, 'strings', page],
    ['lru', 0.97, 'strings', page],
    ['ttl-only', 0.97, 'strings', page],
    ['lru', 0.96, 'a list', () => ['rpush', 'queue', PAGE]],
  ] as const)('keeps its locks under %s while %d of it is %s without one', (policy, share, _what, commandOf) => {
    const rig = filled(policy, share, commandOf);
    expect(rig.run(...lock('late', 'first'))).toBe(OK);
    rig.wait(500);
    expect(rig.runAll([lock('early', 'second'), lock('late', 'second')])).toEqual(['$-1\r\n', '$-1\r\n']);
    expect(rig.evicted).toEqual([]);
  });

  it('evicts what a write needs at the limit', () => {
    const rig = filled('lru', 0.92, page);
    const writes = Array.from({ length: 200 }, (_, nth) => ['set', `brief${nth}`, PAGE, 'EX', '100']);
    expect(new Set(rig.runAll(writes))).toEqual(new Set([OK]));
    rig.wait(500);
    expect(rig.evicted.length).toBeGreaterThan(100);
    expect(rig.store().engine.usedBytes).toBeGreaterThan(0.97 * MIB);
  });

  it('evicts early if that brings it below the threshold', () => {
    const rig = filled('lru', 0.5, page);
    rig.runAll(Array.from({ length: 400 }, (_, nth) => ['set', `brief${nth}`, PAGE, 'EX', '100']));
    rig.wait(500);
    expect(rig.store().engine.usedBytes).toBeLessThanOrEqual(0.9 * MIB);
  });
});
