/**
 * Merges what two connections receive while both have the same subscriptions, so that each message is delivered once and
 * in order. The old connection delivers until it is drained. Messages that only the new one has received wait until then.
 *
 * Messages have no ids, so copies are matched by content. A message that is identical to one that arrived just before the
 * new subscription took effect can be mistaken for its copy and dropped. No message is delivered twice.
 */
import { crc32 } from '#libs/foundation/kernel';
import type { ReceivedMessage } from './nats-message.js';

/** Maximum bytes that wait for the old connection. Above this, they are delivered although order may be lost. */
const MAX_WAITING_BYTES = 64 * 1024 * 1024;
const MAX_EARLIER_MESSAGES = 65_536;

const skip = (): void => undefined;

interface WaitingMessage {
  readonly bytes: number;
  readonly deliver: () => void;
}

export class OverlapFilter {
  /** By fingerprint: how many more copies the old connection has received than the new one. Negative if fewer. */
  private readonly lead = new Map<string, number>();
  /** In order of arrival. */
  private readonly waiting = new Set<WaitingMessage>();
  private readonly waitingByFingerprint = new Map<string, WaitingMessage[]>();
  /** The fingerprints of the messages from just before the overlap. A slow route can still bring them to the new server. */
  private readonly earlier = new Set<string>();
  private waitingBytes = 0;
  private isReleased = false;

  /** Records a message that is delivered before the new connection subscribes. */
  onEarlier(subscriptionId: number, message: ReceivedMessage): void {
    if (this.earlier.size < MAX_EARLIER_MESSAGES) this.earlier.add(fingerprintOf(subscriptionId, message));
  }

  /** Call this before the old connection is drained. Until then, it delivers new messages that look like earlier ones. */
  forgetEarlier(): void {
    this.earlier.clear();
  }

  onOld(subscriptionId: number, message: ReceivedMessage, deliver: () => void): void {
    const fingerprint = fingerprintOf(subscriptionId, message);
    const isCopy = this.count(fingerprint, 1) <= 0;
    const waiting = isCopy ? this.waitingByFingerprint.get(fingerprint)?.shift() : undefined;
    if (waiting !== undefined) {
      this.waiting.delete(waiting);
      this.waitingBytes -= waiting.bytes;
    }
    if (!isCopy || waiting !== undefined) deliver();
  }

  onNew(subscriptionId: number, message: ReceivedMessage, deliver: () => void): void {
    const fingerprint = fingerprintOf(subscriptionId, message);
    if (this.count(fingerprint, -1) >= 0) return;
    if (this.isReleased) return deliver();
    const waiting = { bytes: message.data.length, deliver: this.earlier.has(fingerprint) ? skip : deliver };
    const same = this.waitingByFingerprint.get(fingerprint);
    if (same === undefined) this.waitingByFingerprint.set(fingerprint, [waiting]);
    else same.push(waiting);
    this.waiting.add(waiting);
    this.waitingBytes += waiting.bytes;
    if (this.waitingBytes > MAX_WAITING_BYTES) this.release();
  }

  /** Delivers the waiting messages. Copies that arrive later are still dropped. */
  release(): void {
    const waiting = [...this.waiting];
    this.isReleased = true;
    this.waiting.clear();
    this.waitingByFingerprint.clear();
    this.waitingBytes = 0;
    for (const { deliver } of waiting) deliver();
  }

  private count(fingerprint: string, step: number): number {
    const lead = (this.lead.get(fingerprint) ?? 0) + step;
    if (lead === 0) this.lead.delete(fingerprint);
    else this.lead.set(fingerprint, lead);
    return lead;
  }
}

function fingerprintOf(subscriptionId: number, { subject, reply, data, headers }: ReceivedMessage): string {
  return `${subscriptionId} ${subject} ${reply ?? ''} ${data.length} ${crc32(data)} ${headers?.toString() ?? ''}`;
}
