/** Takes and reads cuts through the gateways of a cluster in memory. */
import { CutReader, hcCut } from '#libs/commands';
import { encodePayload } from '#libs/protocol/rdb';
import { decodeReply, replyLength, RespError } from '#libs/protocol/resp';
import { FRAME_TYPES, OperationsReader, readFrameType } from '#libs/protocol/wire';
import type { Cluster } from '../whole-stack.support.spec.js';

const text = (bytes): string => Buffer.from(bytes).toString('latin1');

/** A connection whose `ask` waits for the replies and decodes them. */
export function connect(cluster: Cluster, gatewayId = 'g1', store = '0') {
  const client = cluster.client(gatewayId);
  const collect = (count: number) => {
    const replies = [];
    let unread = Buffer.alloc(0);
    cluster.network.settle();
    for (let waitedMs = 0; waitedMs < 20_000; waitedMs += 5, cluster.advance(5)) {
      unread = Buffer.concat([unread, Buffer.from(client.socket.take(), 'latin1')]);
      for (let length; unread.length > 0 && (length = replyLength(unread, 0, unread.length)) > 0;) {
        replies.push(decodeReply(new Uint8Array(unread.subarray(0, length))));
        unread = unread.subarray(length);
      }
      if (replies.length === count) return replies;
    }
    throw new Error('a command has no reply');
  };
  const ask = (...commands) => {
    client.post(...commands);
    return collect(commands.length);
  };
  ask(['SELECT', store], 'CONSISTENCY QUORUM');
  return { ...client, ask, collect };
}

/** Returns the payload and the expiry of each key, by database and name. */
export function contentOf(cluster: Cluster, store = 'default'): Record<string, string> {
  const content = {};
  for (const database of store === 'default' ? [0, 1] : [0]) {
    const { ask } = connect(cluster, 'g1', store === 'default' ? String(database) : store);
    for (const key of ask('KEYS *')[0].map(text)) {
      const [payload, expiresAtMs] = ask(['DUMP', key], ['PEXPIRETIME', key]);
      content[`${database}/${key}`] = describeEntry(payload, Math.max(0, expiresAtMs));
    }
  }
  return content;
}

/** The payload ends with its checksum. */
function describeEntry(payload: Uint8Array, expiresAtMs: number): string {
  return `${payload.length} bytes ${Buffer.from(payload.subarray(-8)).toString('hex')} until ${expiresAtMs}`;
}

export function beginCut(cluster: Cluster, ...stores: string[]) {
  return cutOf(cluster, connect(cluster).ask(['HC.BACKUP', 'BEGIN', ...stores])[0]);
}

/** Takes the reply to HC.BACKUP BEGIN. */
export function cutOf(cluster: Cluster, reply) {
  if (reply instanceof RespError) throw reply;
  const id = text(reply[0]);
  const reading = (store = 'default', gatewayId = 'g1') => {
    const { ask } = connect(cluster, gatewayId, store === 'default' ? '0' : store);
    const reader = new CutReader(id, reply[1]);
    const content = {};
    const strings = {};
    /** Reads one round. Returns false at the end, and throws an error reply. */
    const step = (): boolean => {
      const requests = reader.requests();
      if (requests.length === 0) return false;
      const chunks = ask(...requests);
      for (const chunk of chunks) if (chunk instanceof RespError) throw chunk;
      for (const { database, key, value, effectiveExpiryMs } of reader.accept(chunks).flat()) {
        const name = `${database}/${text(key)}`;
        if (name in content) throw new Error(`${name} was read twice`);
        content[name] = describeEntry(encodePayload(value), effectiveExpiryMs);
        if (value.type === 'string') strings[text(key)] = text(value.bytes);
      }
      if (chunks.every((chunk) => chunk?.length === 0)) cluster.advance(50);
      return true;
    };
    const finish = () => {
      while (step());
      return { content, strings };
    };
    return { step, finish };
  };
  return { id, reading };
}

/** Returns the step of HC.CUT that a message carries, if any. */
export function cutStepOf({ payload, subject }): string | undefined {
  if (!subject.includes('.op.') || payload.length === 0 || readFrameType(payload) !== FRAME_TYPES.OPERATIONS) return;
  const reader = new OperationsReader();
  for (reader.open(payload); reader.advance();) {
    const { commandId, commandOffset, commandLength } = reader;
    if (commandId === hcCut.id)
      return text(payload.subarray(commandOffset, commandOffset + commandLength)).split('\r\n')[4];
  }
}

/** What the cuts hold on all storage nodes. */
export function heldBy(cluster: Cluster) {
  const hosts = [...cluster.storage.values()].map(({ host }) => host);
  const sum = (numbers: number[]): number => numbers.reduce((a, b) => a + b, 0);
  const stores = hosts.flatMap((host) => [...host.stores.values()]);
  return {
    cuts: sum(hosts.map(({ cuts }) => cuts.count)),
    bytes: sum(hosts.map(({ cuts }) => cuts.savedBytes)),
    frozen: sum(stores.map(({ engine }) => engine.collections.frozenCount)),
    observers: sum(stores.map(({ observers }) => observers.length)),
  };
}

export const NOTHING_HELD = { cuts: 0, bytes: 0, frozen: 0, observers: 0 };
