import { formed, useSharedCalls } from './whole-stack.support.spec.js';

/**
 * Declares the tests of these specs again, with a storage node in the gateway's process, which takes runs of commands.
 * A worker loads a module once, so only one file may name a spec.
 */
export async function repeatWithSharedCalls(specs: readonly string[]): Promise<void> {
  useSharedCalls();
  for (const name of specs) await import(`./${name}.unit.spec.js`);

  it('passes the commands of these specs by reference', () => {
    const cluster = formed({ nodes: 1 });
    cluster.client().call('get k');
    expect(cluster.gateways.get('g1')!.statistics.localCalls).toBe(1);
  });
}
