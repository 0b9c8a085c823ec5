// What clients and `doctor` see of a cluster whose disks fill up.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import { PATIENCE_MS } from '../support/patience.js';
import { valuesOf } from '../support/read-values.js';
import { ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';

export const MIB = 1024 * 1024;
export const TIMEOUT_MS = 180_000;
export const KEYS = Array.from({ length: 100 }, (_, i) => `key:${i}`);

/** Sets 100 keys at QUORUM, by default each to its name. Returns the distinct first words of the replies. */
function write(port: number, prefix = '', value?: string): Promise<string[]> {
  return withRaw(port, async (raw) => {
    for (const key of KEYS) raw.send('CONSISTENCY', 'QUORUM', 'SET', prefix + key, value ?? key);
    const replies = new Set<string>();
    for (let i = 0; i < KEYS.length; i++) replies.add(String(await raw.next()).split(' ')[0]);
    return [...replies];
  });
}

export const untilWritesGet = (port: number, reply: string, prefix = 'probe:', value?: string) =>
  eventually(
    `all writes get ${reply}`,
    async () => expect(await write(port, prefix, value)).toEqual([reply]),
    PATIENCE_MS,
  );

export const expectAllValues = async (port: number) => expect(await valuesOf(port, KEYS)).toEqual(KEYS);

export function untilDoctorFinds(port: number, code: string, nodes: readonly string[]): Promise<void> {
  const args = [join(ROOT, 'dist/apps/cli/src/main.js'), 'doctor', '--json', '--gateways', `127.0.0.1:${port}`];
  const check = async (): Promise<void> => {
    const output = await new Promise<string>((resolve) => execFile(process.execPath, args, (_, text) => resolve(text)));
    const findings: { code: string; node: string }[] = JSON.parse(output).findings;
    expect(findings.filter((each) => each.code === code).map(({ node }) => node)).toEqual(
      expect.arrayContaining([...nodes]),
    );
  };
  return eventually(`doctor finds ${code}`, check, PATIENCE_MS);
}
