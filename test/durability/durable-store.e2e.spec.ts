// A restart with too little memory, and the start of a durable store.
import { runClusterScript } from '../support/cluster-script.js';
import { ensureBuilt } from '../support/hypercache.js';
import { PATIENCE_MS } from '../support/patience.js';
import { fileNeeds } from '../support/prerequisites.js';
import { firstServed } from '../support/read-values.js';
import { FREE_PORTS, launcherCluster, timed } from './durable-store-steps.js';

fileNeeds('nats-server');

// A build must not count against the time limit of a test.
ensureBuilt();

describe('a launcher cluster that restarts with too little memory', () => {
  const { run, output, restart, startFilled, expectAllKeys } = launcherCluster();
  let neededMemory = '';

  timed('does not start, and names the memory that it needs', async () => {
    await startFilled();
    await expect(restart('4mb')).rejects.toThrow(/store .*default.* does not fit/);
    expect(output()).not.toContain('Cluster ready');
    neededMemory = /node_limit to at least (\d+mb)/.exec(output())?.[1] ?? '';
    expect(neededMemory).toMatch(/^2\dmb$/);
  });

  timed('has all keys with that memory, and becomes durable with --durable', async () => {
    await restart(neededMemory, '--durable');
    await expectAllKeys();
    expect(await run('CONSISTENCY ONE GET a')).toMatch(/durable store/);
    expect(await firstServed(() => run('SET durable 1'), PATIENCE_MS)).toBe('OK');
  });

  timed('needs three storage nodes for --durable', async () => {
    const { stderr } = await runClusterScript([...FREE_PORTS, '--durable', '--storage', '2']);
    expect(stderr).toContain('--durable needs --storage and --rf of at least 3');
  });
});
