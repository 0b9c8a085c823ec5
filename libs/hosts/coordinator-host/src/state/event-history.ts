/** The most recent events of a cluster, bounded in number and in bytes. The oldest are dropped first. */
import {
  CLIENT_EVENT_KINDS,
  decodeEventNotice,
  encodeEventNotice,
  kindOfEvent,
  type AnyEventNotice,
  type EventsRequest,
} from '#libs/control/cluster';
import { ByteReader, ByteWriter, DecodeError } from '#libs/foundation/kernel';

export interface HistoryBounds {
  readonly maxEvents: number;
  readonly maxBytes: number;
}

interface KeptEvent {
  readonly index: number;
  /** The notice as encoded on the bus. */
  readonly bytes: Uint8Array;
  /** Decoded lazily for events that came from a snapshot, because decoding all of them is slow. */
  kind: string | undefined;
}

/** The kind of events that this release does not know. */
const UNKNOWN_KIND = '';

/** An event of a kind that clients cause replaces the oldest of its kind, once that has this share of the history. */
const CLIENT_KIND_SHARE = 1 / 10;

/** The size of an event's index and length. */
const EVENT_HEAD_BYTES = 12;

export class EventHistory {
  private events: KeptEvent[] = [];
  /** The position of the first retained item in `events`. Earlier items are removed in batches. */
  private first = 0;
  private bytes = 0;

  constructor(private readonly bounds: HistoryBounds) {}

  get count(): number {
    return this.events.length - this.first;
  }

  /** The index of the oldest retained event, or 0 if there is none. */
  get firstIndex(): number {
    return this.events[this.first]?.index ?? 0;
  }

  /** The index of the newest event, or 0 if there is none. */
  get lastIndex(): number {
    return this.events.at(-1)?.index ?? 0;
  }

  /** Returns the encoded notice. */
  add(notice: AnyEventNotice): Uint8Array {
    const bytes = encodeEventNotice(notice);
    const kind = kindOfEvent(notice.name) ?? UNKNOWN_KIND;
    const same = CLIENT_EVENT_KINDS.includes(kind)
      ? this.events.slice(this.first).filter((e) => kindOf(e) === kind)
      : [];
    if (same.length >= this.bounds.maxEvents * CLIENT_KIND_SHARE)
      this.bytes -= this.events.splice(this.positionOf(same[0].index), 1)[0].bytes.length;
    this.keep({ index: notice.index, bytes, kind });
    return bytes;
  }

  /**
   * Returns at most `limit` events from index `since` on, oldest first, or the newest events if `since` is 0. An empty
   * `kinds` matches all kinds.
   */
  from({ since, limit, kinds }: EventsRequest): readonly AnyEventNotice[] {
    const found: KeptEvent[] = [];
    const isWanted = (event: KeptEvent): boolean => kinds.length === 0 || kinds.includes(kindOf(event));
    if (since === 0) {
      for (let at = this.events.length - 1; at >= this.first && found.length < limit; at--) {
        if (isWanted(this.events[at])) found.push(this.events[at]);
      }
      found.reverse();
    } else {
      for (let at = this.positionOf(since); at < this.events.length && found.length < limit; at++) {
        if (isWanted(this.events[at])) found.push(this.events[at]);
      }
    }
    return found.map(({ bytes }) => decodeEventNotice(bytes)).filter((notice) => notice !== undefined);
  }

  /** The approximate number of bytes that {@link write} writes. */
  get encodedBytes(): number {
    return this.bytes + this.count * EVENT_HEAD_BYTES;
  }

  /** Number of events (u32), then each: index (u64), length (u32), bytes. */
  write(writer: ByteWriter): void {
    writer.u32(this.count);
    for (let at = this.first; at < this.events.length; at++) {
      const { index, bytes } = this.events[at];
      writer.u53(index);
      writer.u32(bytes.length);
      writer.bytes(bytes);
    }
  }

  /** Replaces all retained events. Throws DecodeError. */
  read(reader: ByteReader): void {
    const count = reader.u32();
    if (count > this.bounds.maxEvents) throw new DecodeError(`${count} events: too many`);
    this.clear();
    for (let i = 0; i < count; i++) {
      const index = reader.u53();
      if (index <= (this.events.at(-1)?.index ?? 0)) throw new DecodeError(`event ${index} is out of order`);
      const length = reader.u32();
      const at = reader.skip(length);
      this.keep({ index, bytes: reader.buffer.slice(at, at + length), kind: undefined });
    }
  }

  clear(): void {
    this.events = [];
    this.first = 0;
    this.bytes = 0;
  }

  private keep(event: KeptEvent): void {
    this.events.push(event);
    this.bytes += event.bytes.length;
    while (this.count > this.bounds.maxEvents || (this.bytes > this.bounds.maxBytes && this.count > 1)) {
      this.bytes -= this.events[this.first++].bytes.length;
    }
    if (this.first <= this.bounds.maxEvents) return;
    this.events = this.events.slice(this.first);
    this.first = 0;
  }

  /** Returns the position of the first retained event whose index is at least `since`. Indexes ascend. */
  private positionOf(since: number): number {
    let low = this.first;
    let high = this.events.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.events[middle].index < since) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function kindOf(event: KeptEvent): string {
  if (event.kind === undefined) {
    const notice = decodeEventNotice(event.bytes);
    event.kind = (notice && kindOfEvent(notice.name)) ?? UNKNOWN_KIND;
  }
  return event.kind;
}
