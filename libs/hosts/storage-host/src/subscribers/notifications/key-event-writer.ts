import { EVENT_CLASSES } from '#libs/commands';
import { BOUNDS, latin1Bytes } from '#libs/foundation/kernel';
import type { Bus } from '#libs/foundation/ports';
import { PublicationBatch } from '#libs/protocol/wire';

/** Storage nodes have no listeners of their own, so nobody has to tell their frames from others'. */
const NO_INCARNATION = 0;

/** Writes events of keys as the messages that Redis makes of them, on one or two channels, and collects those of a turn. */
export class KeyEventWriter {
  private readonly batch: PublicationBatch;
  private frames: Uint8Array[] = [];
  /** Names of events, and what channels begin with, as bytes. */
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

  /** `space`: the number of the database, or the name of the store where it is another one than `default`. */
  write(name: string, space: string, key: Uint8Array, offset: number, length: number): void {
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

  /** What has been written since the last call, as frames for the bus. */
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
