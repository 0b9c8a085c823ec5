import { forceCompression } from '../../../../test/support/forced-compression.js';
import { oneNode } from './storage-bench.support.spec.js';

/**
 * Declares the tests of these specs again, with every value compressed.
 * A worker loads a module once, so only one file may name a spec.
 */
export async function repeatCompressed(specs: readonly string[]): Promise<void> {
  forceCompression();
  for (const name of specs) await import(`./${name}.unit.spec.js`);

  it('compresses the values of these specs', () => {
    const { host, gateway } = oneNode();
    gateway.call(['set', 'k', 'v']);
    expect(host.stores.get(0)!.engine.stats().compressedEntries).toBe(1);
  });
}
