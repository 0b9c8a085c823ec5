// Leaves transactions across partitions unfinished in a release's data folders.
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { withRaw } from '../client-cases/target.js';
import { until } from '../support/until.js';
import { sendAtOnce, write } from './checks.js';
import { type Check, type Deployment } from './fixture.js';

/** No other data uses this store, because the keys of the unfinished transactions stay locked. */
export const TRANSACTION_STORE = 'transactions';
/**
 * The release must not finish the transactions itself, however long the recording takes. With this configuration, NATS keeps
 * the storage nodes' requests to finish them from the gateways.
 */
export const KEEP_TRANSACTIONS_OPEN = 'mappings { "hc.*.v1.tx.unresolved": "dropped.$1" }';
/** A slow recording must not lose a transaction before it is prepared. */
export const LONGEST_LOCKS = { HC_TRANSACTIONS_LOCK_TIMEOUT_MS: '60000' };

/** How the request that is lost begins on the wire, by the outcome that recovery must reach without it. */
const LOST_REQUESTS = { aborted: 'HC.TX\r\n\x04', committed: 'HC.TX\r\n\x05' };
type Outcome = keyof typeof LOST_REQUESTS;

/** Forwards to NATS until a client sends `lostBytes`, and drops everything that clients send from then on. */
async function startProxy(natsPort: number, lostBytes: string) {
  let hasDropped = false;
  const server = createServer((client) => {
    const upstream = connect(natsPort, '127.0.0.1');
    upstream.on('error', () => client.destroy()).pipe(client);
    client.on('error', () => undefined).on('close', () => upstream.destroy());
    client.on('data', (chunk) => {
      hasDropped ||= chunk.includes(lostBytes, 0, 'latin1');
      if (!hasDropped) upstream.write(chunk);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `nats://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url, hasDropped: () => hasDropped, close: () => server.close() };
}

/** Kills the gateway in the middle of a transaction. Returns the reads that must hold after recovery. */
async function interrupt({ gateway, nats }: Deployment, name: string, outcome: Outcome): Promise<Check[]> {
  const keys = ['text', 'hash', 'list', 'deleted', 'next'].map((key) => `${name}:${outcome}:${key}`);
  const [text, hash, list, deleted, next] = keys;
  const isCommitted = outcome === 'committed';
  const proxy = await startProxy(nats!.port, LOST_REQUESTS[outcome]);
  try {
    await gateway.kill();
    gateway.configure({ NATS_URL: proxy.url });
    await gateway.start();
    await withRaw(gateway.ports.respPort, async (raw) => {
      await write(raw, TRANSACTION_STORE, [
        ['SET', text, 'old'],
        ['RPUSH', list, 'old'],
        ['SET', deleted, 'old'],
      ]);
      sendAtOnce(raw, [
        ['MULTI'],
        ['APPEND', text, ' new'],
        ['HSET', hash, 'field', 'new'],
        ['RPUSH', list, 'new'],
        ['DEL', deleted],
        ['EXEC'],
        // The gateway sends nothing after the lost request, so this takes effect only if it shares that commit.
        ...(isCommitted ? [['MULTI'], ['SET', next, 'new'], ['EXEC']] : []),
      ]);
      await until('the request is lost', proxy.hasDropped);
      await gateway.kill();
    });
  } finally {
    proxy.close();
  }
  return [
    { command: ['GET', text], reply: isCommitted ? 'old new' : 'old' },
    { command: ['HGET', hash, 'field'], reply: isCommitted ? 'new' : null },
    { command: ['LRANGE', list, '0', '-1'], reply: isCommitted ? ['old', 'new'] : ['old'] },
    { command: ['GET', deleted], reply: isCommitted ? null : 'old' },
    { command: ['GET', next], reply: isCommitted ? 'new' : null },
  ].map((check) => ({ database: TRANSACTION_STORE, ...check }));
}

/** Leaves one transaction prepared but undecided, and a shared commit decided but not applied by its participants. */
export async function interruptTransactions(deployment: Deployment, name: string): Promise<Check[]> {
  const checks = [
    ...(await interrupt(deployment, name, 'aborted')),
    ...(await interrupt(deployment, name, 'committed')),
  ];
  deployment.gateway.configure({ NATS_URL: deployment.nats!.url });
  await deployment.gateway.start();
  return checks;
}
