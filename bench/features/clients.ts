/** The clients that fill a server and observe it during a measurement. */
import { setTimeout as sleep } from 'node:timers/promises';
import { RespError } from '#libs/protocol/resp';
import { type Command, CommandClient, type Reply } from '../lib/command-client.js';
import { LOOPBACK } from '../lib/ports.js';
import type { Resources } from '../lib/resources.js';

export const VALUE = 'x'.repeat(100);
const PIPELINE = 1_000;
const POLL_MS = 10;
const WAIT_LIMIT_MS = 300_000;

export async function connectTo(port: number, resources: Resources): Promise<CommandClient> {
  const client = await CommandClient.connect({ host: LOOPBACK, port });
  client.socket.setTimeout(WAIT_LIMIT_MS);
  resources.add(() => client.close());
  return client;
}

/** Sends `count` commands in pipelines. Rejects on an error reply. */
export async function sendAll(client: CommandClient, count: number, commandOf: (i: number) => Command): Promise<void> {
  for (let from = 0; from < count; from += PIPELINE) {
    const commands = Array.from({ length: Math.min(PIPELINE, count - from) }, (_, i) => commandOf(from + i));
    const error = (await client.pipeline(commands)).find((reply) => reply instanceof RespError);
    if (error !== undefined) throw new Error(`${commands[0][0]}: ${error.message}`);
  }
}

/** Reads a numeric field of a RESP2 map. */
export function numberIn(map: Reply, field: string): number {
  const items = map as readonly Reply[];
  if (!items.includes(field)) throw new Error(`the reply has no field ${field}`);
  return Number(items[items.indexOf(field) + 1]);
}

export async function waitFor(what: string, isDone: () => Promise<boolean> | boolean): Promise<void> {
  const deadlineMs = performance.now() + WAIT_LIMIT_MS;
  while (!(await isDone())) {
    if (performance.now() > deadlineMs) throw new Error(`timed out waiting for ${what}`);
    await sleep(POLL_MS);
  }
}

export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return (performance.now() - startMs) / 1_000;
}

/** Sends one command at a time until `work` is done, and returns their latencies in ms. */
export async function waitsDuring(
  work: Promise<unknown>,
  client: CommandClient,
  commandOf: (i: number) => Command = (i) => ['GET', `other:${i}`],
): Promise<number[]> {
  const waitsMs: number[] = [];
  let isDone = false;
  const probe = async (): Promise<boolean> => {
    waitsMs.push(1_000 * (await secondsOf(() => client.call(...commandOf(waitsMs.length)))));
    return isDone;
  };
  await Promise.all([work.finally(() => (isDone = true)), waitFor('the measured commands', probe)]);
  return waitsMs;
}
