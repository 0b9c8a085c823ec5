/** `hypercache profile` and `hypercache inspect node`, which reach a node through a gateway. */
import { type FileHandle, open, rm } from 'node:fs/promises';
import { ToolError } from '#libs/tools/client';
import { onStopSignal } from '../../stop-signals.js';
import { jsonText } from '../printer.js';
import type { GatewayClient } from './gateway-client.js';

export interface ProfileOptions {
  readonly type: string;
  readonly node: string | undefined;
  readonly seconds: number;
  readonly force: boolean;
  readonly output: string | undefined;
}

/** Returns the path of the new file. The file is created first, so that a bad path does not waste a recording. */
export async function saveProfile(
  gateway: GatewayClient,
  { type, node, seconds, force, output }: ProfileOptions,
): Promise<string> {
  const stamp = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
  const path = output ?? `${node?.replace(/[^\w-]/g, '_') ?? 'hypercache'}-${stamp}.${type}profile`;
  const file = await createFile(path);
  const interrupt = new AbortController();
  const ignoreSignals = onStopSignal(() => interrupt.abort());
  try {
    const route = `profile?type=${type}&seconds=${seconds}&force=${force}`;
    await file.writeFile(await gateway.call({ method: 'POST', node, route, seconds, interrupt: interrupt.signal }));
    return path;
  } catch (error) {
    await rm(path, { force: true });
    throw interrupt.signal.aborted ? new ToolError('interrupted; the node ends the recording on its own') : error;
  } finally {
    ignoreSignals();
    await file.close();
  }
}

async function createFile(path: string): Promise<FileHandle> {
  try {
    return await open(path, 'wx');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new ToolError(code === 'EEXIST' ? `${path} already exists` : `${path} cannot be created (${code})`);
  }
}

export async function nodeStateText(gateway: GatewayClient, node: string | undefined): Promise<string> {
  const body = await gateway.call({ method: 'GET', node, route: 'state', seconds: 0 });
  return jsonText(JSON.parse(body.toString()), 2);
}
