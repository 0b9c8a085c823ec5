/** Runs the import of a first start, over connections inside the process. No user's rules apply to them. */
import { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { GatewayHost } from '#libs/hosts/gateway-host';
import { type ServiceContext, StartError } from '#libs/server/service';
import { Connection, isExpected } from '#libs/tools/client';
import { runAofImport, runImport } from '#libs/tools/import';
import { type Job, openRdbSource } from '#libs/tools/keys';
import type { RedisData } from './redis-data.js';

const POLL_MS = 10;
const RETRY_MS = 30_000;
const ADVICE =
  'The server does not start without this data. Remove the cause, or move the file out of the data folder and load it with hypercache import';

/** Imports `data` in place of what an interrupted import has left. Resolves once the result is durable. Rejects with a StartError. */
export async function replaceKeys(
  context: ServiceContext,
  gateway: GatewayHost,
  data: RedisData | undefined,
  wasInterrupted: boolean,
): Promise<void> {
  const job = jobOf(context, gateway);
  const pause = (): Promise<void> => sleep(POLL_MS, undefined, { signal: job.signal });
  while (!gateway.ready) await pause();
  try {
    await Connection.use(job.server, job, async (connection) => {
      for (const words of wasInterrupted ? [['FLUSHALL'], ['FUNCTION', 'FLUSH']] : []) await connection.call(words);
      if (data === undefined)
        job.reporter.warn("Redis's files are gone, so the keys of their unfinished import were deleted.");
      else await load(job, data);
      while (context.config.persistence.enabled && (await connection.call(['HC.SAVE', 'first-start'])) !== 1)
        await pause();
    });
  } catch (error) {
    if (!isExpected(error)) throw error;
    // The outer errors add advice on how to repeat a command.
    let cause: Error = error;
    while (cause.cause instanceof Error) cause = cause.cause;
    throw new StartError(`cannot import Redis's data: ${cause.message}. ${ADVICE}`, { cause });
  }
}

/** A store that evicts is configured as the cache that Redis was, so it may evict here too. */
function load(job: Job, { path, isAppendOnly }: RedisData): Promise<void> {
  const { reporter, signal } = job;
  const options = { store: 'default', overwrite: true, allowEviction: true };
  reporter.warn(`Importing ${path}. The ports open afterwards. HyperCache never changes that file.`);
  if (isAppendOnly) return runAofImport(job, [path], options);
  const reading = { needsAllKeys: () => true, allowsAofBase: false, warn: reporter.warn, signal };
  return runImport(job, { ...options, sourceName: path, openSource: () => openRdbSource(path, reading) });
}

function jobOf({ logger, stopSignal: signal }: ServiceContext, gateway: GatewayHost): Job {
  // A standalone server logs only warnings by default.
  const warn = (text: string): void => logger.log('WARN', 'PERSISTENCE', text);
  const ignore = (): void => undefined;
  return {
    server: { name: 'this server', connect: async () => connectTo(gateway) },
    reporter: { begin: ignore, advance: ignore, status: ignore, end: ignore, result: warn, warn },
    retryMs: RETRY_MS,
    signal,
    interruption: signal,
  };
}

function connectTo(gateway: GatewayHost): Duplex {
  // The session's methods must not be called from within its callbacks.
  const close = (): void => void setImmediate(() => stream.destroy());
  const peer = { remoteAddress: 'internal', localAddress: 'internal', queuedBytes: 0, end: close, destroy: close };
  const session = gateway.connect({ store: 'default', database: 0, isConnection: true }, peer, (replies) =>
    stream.push(replies),
  );
  const stream: Duplex = new Duplex({
    read: () => undefined,
    write(commands: Buffer, _encoding, done) {
      session.send(new Uint8Array(commands.buffer, commands.byteOffset, commands.length));
      done();
    },
    destroy(error, done) {
      queueMicrotask(() => session.close());
      done(error);
    },
  });
  return stream;
}
