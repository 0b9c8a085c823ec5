// A standalone server must stay within the memory that the deployment guide advises. The long spec adds replicas and snapshots.
import { type Standalone, startStandalone } from '../support/hypercache.js';
import { expectWithinAdvice, SMALL_NODE, writerTo } from './memory-advice-load.js';

describe('the peak memory of a standalone server', () => {
  let standalone: Standalone;
  afterAll(() => standalone?.stop());

  it('stays within the advice under eviction and checkpoints', async () => {
    standalone = await startStandalone(SMALL_NODE);
    const { service } = standalone;
    const writeUntilRise = writerTo(service.ports.respPort);
    await writeUntilRise([service], /^hypercache_evictions_total/, 500);
    await writeUntilRise([service], /^hypercache_checkpoints_total.*"complete"/, 2);
    expectWithinAdvice([service]);
  }, 400_000);
});
