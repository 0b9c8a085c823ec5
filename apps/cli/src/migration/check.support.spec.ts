import { type CheckOptions, runImportCheck, type SourceHooks } from '#libs/tools/import';
import { openRedisSource } from '#libs/tools/keys';
import { Rig } from '../../../../test/migration/rig.js';

export function checkWith(target: Rig, source: Rig, options: Partial<CheckOptions> = {}): Promise<void> {
  const open = (hooks: SourceHooks) =>
    openRedisSource(source.server, { retryMs: 0, serverAt: () => source.server, ...hooks });
  return runImportCheck(target.job, { source: open, store: 'default', hasTarget: true, ...options });
}

/** `words` are the Lua arguments of a command that writes element `i` with the value `text`. */
export async function expectMemoryEstimate(words: string): Promise<void> {
  const rig = new Rig('standalone');
  const script = `for i = 1, 20000 do local text = 'a text of about forty bytes, number ' .. i redis.call(${words}) end`;
  expect(rig.call(['EVAL', script, '0'])).toBe('$-1\r\n');
  rig.advance(2_000);
  await checkWith(rig, rig, { hasTarget: false });
  const estimate = Number(/about ([\d.]+) MiB/.exec(rig.output)![1]) * 2 ** 20;
  const used = Number(/used_bytes\r\n:(\d+)/.exec(rig.call('HSTATS default'))![1]);
  expect(Math.abs(estimate / used - 1)).toBeLessThan(0.25);
}
