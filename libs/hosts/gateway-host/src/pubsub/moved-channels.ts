/**
 * Ends the subscriptions to shard channels whose slots have left a cluster port. Clients subscribe again at the new
 * port, and would otherwise receive each message from both.
 */
import { latin1Bytes, slotOfKey } from '#libs/foundation/kernel';
import { ReplyWriter, withoutChannelPrefix } from '#libs/protocol/resp';
import type { PortMap } from '../cluster-port/port-map.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { ListenerIndex } from './listener-index.js';

/**
 * After `sunsubscribe`, ioredis fetches the slot map from any port, and subscribes again only if the map has changed.
 * This delay lets the new cluster table reach the other ports first.
 */
const NOTICE_DELAY_MS = 100;

export class MovedChannels {
  private map: PortMap | undefined;
  /** By channel: the time at which its subscribers are notified. */
  private readonly dueMs = new Map<string, number>();

  constructor(
    private readonly listeners: ListenerIndex,
    private readonly unsubscribe: (session: GatewaySession, channel: string) => void,
  ) {}

  /** Whether the channel has left, and its subscribers are yet to be notified. They receive no messages meanwhile. */
  has(channel: string): boolean {
    return this.dueMs.has(channel);
  }

  onMap(map: PortMap, nowMs: number): void {
    const previous = this.map;
    this.map = map;
    for (const channel of this.dueMs.keys()) if (map.advertisesSlot(slotOf(channel))) this.dueMs.delete(channel);
    if (previous === undefined || !map.hasLostPartitionsOf(previous)) return;
    for (const channel of this.listeners.names()) {
      const slot = slotOf(channel);
      if (previous.advertisesSlot(slot) && !map.advertisesSlot(slot)) this.dueMs.set(channel, nowMs + NOTICE_DELAY_MS);
    }
  }

  sweep(nowMs: number): void {
    for (const [channel, dueMs] of this.dueMs) {
      if (nowMs < dueMs) return;
      this.dueMs.delete(channel);
      for (const session of this.listeners.listenersOf(channel) ?? []) this.end(session, withoutChannelPrefix(channel));
    }
  }

  private end(session: GatewaySession, channel: string): void {
    this.unsubscribe(session, channel);
    const notice = new ReplyWriter(0);
    notice.version = session.protocol;
    notice.pushHeader(3);
    notice.bulkText('sunsubscribe');
    notice.bulkText(channel);
    notice.integer(session.subscriptions?.shardChannels.size ?? 0);
    session.push(notice.buffer, notice.length);
  }
}

function slotOf(channel: string): number {
  const name = latin1Bytes(withoutChannelPrefix(channel));
  return slotOfKey(name, 0, name.length);
}
