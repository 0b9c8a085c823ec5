// What the specs of durable stores share.
import { withRaw } from '../client-cases/target.js';
import { ClusterScript } from '../support/cluster-script.js';
import { PATIENCE_MS } from '../support/patience.js';
import { firstServed, valuesOf } from '../support/read-values.js';

export const TIMEOUT_MS = 4 * PATIENCE_MS;
export const FREE_PORTS = ['--resp-port', '0', '--http-port', '0', '--nats-port', '0'];
/** Too long to be compressed. */
const VALUE = 'x'.repeat(100_000);
const KEYS = Array.from({ length: 200 }, (_, i) => `key${i}`);

export const timed = (title: string, test: () => Promise<void>): void => it(title, test, TIMEOUT_MS);

/** Runs commands on one connection, and returns the last reply. */
export const runAt = (port: number, ...commands: string[]) =>
  withRaw(port, async (raw) => {
    for (const command of commands.slice(0, -1)) await raw.run(...command.split(' '));
    return raw.run(...commands.at(-1)!.split(' '));
  });

/** A launcher cluster for the tests of the calling suite. Each start sets the memory of its storage nodes. */
export function launcherCluster() {
  let script = new ClusterScript();
  afterAll(() => script.remove());

  const port = (): number => script.state().processes.find(({ role }) => role === 'gateway')!.ports.resp;
  const run = (...commands: string[]) => runAt(port(), ...commands);

  async function restart(memory: string, ...flags: string[]): Promise<void> {
    await script.stop('SIGTERM');
    script = new ClusterScript(script.folder);
    await script.start([...FREE_PORTS, ...flags, '--', '--partitions', '4', '--node-memory-limit', memory]);
  }

  async function startFilled(): Promise<void> {
    await restart('128mb');
    for (const key of KEYS) await firstServed(() => run(`CONSISTENCY ALL SET ${key} ${VALUE}`), PATIENCE_MS);
  }

  async function expectAllKeys(): Promise<void> {
    expect(script.output).toContain('Cluster ready');
    const values = await valuesOf(port(), KEYS);
    expect(KEYS.filter((_, i) => values[i] !== VALUE)).toEqual([]);
  }

  return { port, run, output: () => script.output, restart, startFilled, expectAllKeys };
}
