// Restarts with too little memory, with and without a durable store.
import { ClusterScript, runClusterScript } from '../support/cluster-script.js';
import { ensureBuilt } from '../support/hypercache.js';
import { PATIENCE_MS } from '../support/patience.js';
import { fileNeeds } from '../support/prerequisites.js';
import { firstServed, valuesOf } from '../support/read-values.js';
import { runAt, timed } from './durable-store-steps.js';

fileNeeds('nats-server');

// A build must not count against the time limit of a test.
ensureBuilt();

describe('a launcher cluster that restarts with too little memory', () => {
  const FREE_PORTS = ['--resp-port', '0', '--http-port', '0', '--nats-port', '0'];
  /** Too long to be compressed. */
  const VALUE = 'x'.repeat(100_000);
  const KEYS = Array.from({ length: 200 }, (_, i) => `key${i}`);
  let neededMemory = '';
  let script = new ClusterScript();
  afterAll(() => script.remove());

  const port = (): number => script.state().processes.find(({ role }) => role === 'gateway')!.ports.resp;
  const run = (...commands: string[]) => runAt(port(), ...commands);

  async function restart(memory: string, ...flags: string[]): Promise<void> {
    await script.stop('SIGTERM');
    script = new ClusterScript(script.folder);
    await script.start([...FREE_PORTS, ...flags, '--', '--partitions', '4', '--node-memory-limit', memory]);
  }

  async function expectAllKeys(): Promise<void> {
    expect(script.output).toContain('Cluster ready');
    const values = await valuesOf(port(), KEYS);
    expect(KEYS.filter((_, i) => values[i] !== VALUE)).toEqual([]);
  }

  timed('does not start, and names the memory that it needs', async () => {
    await restart('128mb');
    for (const key of KEYS) await firstServed(() => run(`CONSISTENCY ALL SET ${key} ${VALUE}`), PATIENCE_MS);
    await expect(restart('4mb')).rejects.toThrow(/store .*default.* does not fit/);
    expect(script.output).not.toContain('Cluster ready');
    neededMemory = /node_limit to at least (\d+mb)/.exec(script.output)?.[1] ?? '';
    expect(neededMemory).toMatch(/^2\dmb$/);
  });

  timed('has all keys with that memory, and becomes durable with --durable', async () => {
    await restart(neededMemory, '--durable');
    await expectAllKeys();
    expect(await run('CONSISTENCY ONE GET a')).toMatch(/durable store/);
    expect(await firstServed(() => run('SET durable 1'), PATIENCE_MS)).toBe('OK');
  });

  timed('then refuses to start, until the configured limit is enough', async () => {
    expect(await run('CONFIG SET memory.node_limit 4mb')).toBe('OK');
    await expect(restart('4mb')).rejects.toThrow(/store .*default.* does not fit/);
    await restart('128mb');
    expect(await firstServed(() => run('CONFIG SET memory.node_limit default'), PATIENCE_MS)).toBe('OK');
    await expectAllKeys();
    expect(await valuesOf(port(), ['durable'])).toEqual(['1']);
  });

  timed('needs three storage nodes for --durable', async () => {
    const { stderr } = await runClusterScript([...FREE_PORTS, '--durable', '--storage', '2']);
    expect(stderr).toContain('--durable needs --storage and --rf of at least 3');
  });
});
