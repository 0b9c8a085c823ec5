import { EVENT_CLASSES } from '#libs/commands';
import { BOUNDS, latin1Bytes } from '#libs/foundation/kernel';
import type { Bus } from '#libs/foundation/ports';
import { PublicationBatch } from '#libs/protocol/wire';
import type { HeldNotification } from '../../stores/shard-transactions.js';

/** Storage nodes have no subscribers of their own, so they never need to recognize their own frames. */
const NO_INCARNATION = 0;

/** Encodes notifications as Redis does, on the keyspace and keyevent channels, and collects the frames of a turn. */
export class KeyEventWriter {
  /** While set, notifications are collected here instead of being encoded. */
  held: HeldNotification[] | undefined;
  private readonly batch: PublicationBatch;
  private frames: Uint8Array[] = [];
  /** A cache of event names and channel prefixes as bytes. */
  private readonly texts = new Map<string, Uint8Array>();

  constructor(
    private readonly classes: number,
    bus: Bus,
  ) {
    const maxBytes = Math.min(bus.maxPayloadBytes, BOUNDS.maxFrameBytes);
    this.batch = new PublicationBatch(NO_INCARNATION, maxBytes, (frame) => this.frames.push(frame) > 0);
  }

  wants(eventClass: number): boolean {
    return (this.classes & eventClass) !== 0;
  }

  /** `space` is the part of the channel name after `@`. */
  write(name: string, space: string, key: Uint8Array, offset: number, length: number): void {
    if (this.held !== undefined) {
      this.held.push({ name, space, key: new Uint8Array(key.subarray(offset, offset + length)) });
      return;
    }
    const event = this.bytesOf(name);
    if (this.wants(EVENT_CLASSES.keyspace)) {
      const prefix = this.bytesOf(`__keyspace@${space}__:`);
      const frame = this.batch.add(prefix.length + length, event.length);
      frame.bytes(prefix);
      frame.bytes(key, offset, length);
      frame.bytes(event);
    }
    if (this.wants(EVENT_CLASSES.keyevent)) {
      const prefix = this.bytesOf(`__keyevent@${space}__:`);
      const frame = this.batch.add(prefix.length + event.length, length);
      frame.bytes(prefix);
      frame.bytes(event);
      frame.bytes(key, offset, length);
    }
  }

  /** Returns the bus frames written since the last call. */
  take(): readonly Uint8Array[] {
    this.batch.flush();
    const { frames } = this;
    if (frames.length > 0) this.frames = [];
    return frames;
  }

  private bytesOf(text: string): Uint8Array {
    let bytes = this.texts.get(text);
    if (bytes === undefined) this.texts.set(text, (bytes = latin1Bytes(text)));
    return bytes;
  }
}
