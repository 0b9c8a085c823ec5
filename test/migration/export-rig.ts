// Runs `export --follow` from a source in memory.
import { type Server, tcpServer, ToolError } from '#libs/tools/client';
import { type ExportFollowOptions, runExportFollow } from '#libs/tools/export';
import { until } from '../support/until.js';
import type { Rig } from './rig.js';

const WAIT_MS = 30_000;

export function serverOn(port: number): Server {
  return tcpServer({ gateways: [{ host: '127.0.0.1', port }], user: undefined, password: undefined, tls: undefined });
}

export function optionsFor(target: Server): ExportFollowOptions {
  return { store: 'default', target, serverAt: (_, port) => serverOn(port), verify: true };
}

export function startExport(source: Rig, target: Server, options: Partial<ExportFollowOptions> = {}) {
  const interruption = new AbortController();
  let seen = source.output.length;
  let outcome: string | undefined;
  const result = runExportFollow(
    { ...source.job, signal: interruption.signal },
    { ...optionsFor(target), ...options },
  ).then(
    () => (outcome = 'stopped'),
    (error: Error) => (outcome = error instanceof ToolError ? error.message : error.stack),
  );
  return {
    result,
    /** Waits for the text, after the last one that was awaited. */
    async prints(text: string): Promise<void> {
      await until(text, () => source.output.includes(text, seen) || outcome !== undefined, WAIT_MS);
      expect(`${source.output.slice(seen)}${outcome ?? ''}`).toContain(text);
      seen = source.output.indexOf(text, seen) + text.length;
    },
    /** Makes the export fail, with its position left at the target. */
    async fail(): Promise<void> {
      const { fault } = source;
      source.fault = (request, replies) => (request.includes('CHANGES') ? '-ERR lost\r\n' : replies);
      expect(await result).toContain('Repeat the command to continue');
      source.fault = fault;
    },
    async stop(): Promise<void> {
      interruption.abort(new ToolError('interrupted by SIGINT'));
      if ((await result) !== 'stopped') throw new Error(`${source.output}${outcome}`);
    },
  };
}
