/** A server for the specs of pipeline order, with a client that can wait for its replies. */
import { storeFromPreset } from '#libs/control/cluster';
import { decodeReply, replyLength, RespError } from '#libs/protocol/resp';
import { Cluster } from './whole-stack.support.spec.js';

const MAX_WAIT_MS = 20_000;
const FILL_BYTES = 1_440_000;
/** The delays of the storage nodes' incoming messages. Gateways have none. */
const DELAYS_MS = [0, 7, 2];

export const STORES = {
  plain: {},
  tiered: { engine: 'tiered', memoryLimitBytes: 2 ** 20 },
  full: { policy: 'lru', memoryLimitBytes: 2 ** 20 },
  history: {},
  indexed: {},
};

/** The store `default` is of the given kind, and has three replicas in a cluster. */
export function pipelineRig(
  mode: 'standalone' | 'cluster',
  store: keyof typeof STORES,
  isDelayed = false,
  options = {},
) {
  const isStandalone = mode === 'standalone';
  const delays = isDelayed && !isStandalone ? [...DELAYS_MS] : [];
  const connect = (bus) => {
    const delayMs = delays.shift() ?? 0;
    const subscribe = bus.subscribe.bind(bus);
    if (delayMs > 0) {
      bus.subscribe = (subject, handler) =>
        subscribe(subject, (message) => cluster.network.time.after(delayMs, () => handler(message)));
    }
    return bus;
  };
  const count = isStandalone ? 1 : 3;
  const stores = [storeFromPreset('general', { name: 'default', replicas: count, ...STORES[store] })];
  const cluster = new Cluster({
    nodes: 0,
    stores,
    isKept: true,
    isStandalone,
    connect,
    sharesCalls: isStandalone,
    expectedNodes: count,
    ...options,
  });
  for (const id of isStandalone ? ['s1'] : ['s1', 's2', 's3']) cluster.addStorage(id);
  cluster.addGateway('g1', { mode });
  cluster.advance(2000);
  const connectClient = () => {
    const { session, socket, post } = cluster.client();
    const finish = () => {
      cluster.network.settle();
      for (let ms = 0; session.awaitedReplies > 0 || session.schedule.isStalled; ms++) {
        if (ms > MAX_WAIT_MS) throw new Error(`no reply to ${session.lastCommandName}`);
        cluster.advance(1);
      }
      cluster.network.published.length = 0;
      return repliesIn(Buffer.from(socket.take(), 'latin1'));
    };
    const run = (...commands) => {
      post(...commands);
      return finish();
    };
    return { session, post, finish, run };
  };
  const client = connectClient();
  if (store === 'history') client.run('store alter default history 1h');
  cluster.advance(3000);
  /** Pushes the other values out of a tiered store's memory, and fills a full store. */
  const fill = (count = 48) => {
    const writes = Array.from({ length: count }, (_, i) => ['set', `filler${i}`, 'f'.repeat(FILL_BYTES / count)]);
    client.run('select 9', ...writes, 'select 0');
    cluster.advance(100);
  };
  /** Returns a field of STORE INFO. */
  const figure = (name: string) => {
    const fields = client.run('store info default')[0].flat(Infinity);
    return fields[fields.indexOf(name) + 1];
  };
  return { cluster, figure, connectClient, fill, ...client };
}

function repliesIn(bytes: Uint8Array) {
  const replies = [];
  for (let at = 0, length = 0; at < bytes.length; at += length) {
    length = replyLength(bytes, at, bytes.length);
    replies.push(plainOf(decodeReply(bytes.subarray(at, at + length))));
  }
  return replies;
}

function plainOf(value) {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
  if (value instanceof RespError) return `-${value.message}`;
  if (typeof value === 'bigint') return String(value);
  return typeof value === 'object' && value !== null ? Array.from(value, plainOf) : value;
}
