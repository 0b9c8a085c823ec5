/**
 * The frames of a link, numbered from 1 in each incarnation. The stream builds them, sends them as fast as the replica
 * keeps up, and keeps them until they are acknowledged. If the window overflows, the replica is too far behind to be
 * sent everything. The stream is then overrun: it accepts no more frames, and the link starts a new incarnation.
 */
import type { Frame } from '#libs/protocol/wire';
import type { ReplicationBounds } from './bounds.js';
import { FrameWindow } from './frame-window.js';
import { FrameWriter } from './frame-writer.js';
import type { RecordRanges } from './record-ranges.js';
import type { RecordRuns } from './record-runs.js';
import {
  BATCH_HEADER_BYTES,
  type LinkIncarnation,
  REPLICATE_HEADER_BYTES,
  REPLICATE_KINDS,
} from './replicate-format.js';

const UNKNOWN_SESSION = 0;

export class LinkStream {
  linkIncarnation: LinkIncarnation;
  /** The replica's responses up to this frame have been received. Every frame reports this to the replica. */
  confirmed = 0;
  isOverrun = false;
  bytesSent = 0;
  /** The number of frames in earlier incarnations. */
  private framesBefore = 0;
  readonly window: FrameWindow;
  /** {@link add} turns this writer's contents into a frame. */
  readonly writer = new FrameWriter();

  constructor(
    incarnation: number,
    groupCount: number,
    private readonly bounds: ReplicationBounds,
    private readonly send: (frame: Frame) => void,
  ) {
    this.linkIncarnation = { incarnation, generation: 1, session: UNKNOWN_SESSION };
    this.window = new FrameWindow(groupCount, bounds);
  }

  /** Whether the replica has confirmed this incarnation, and so accepts frames. */
  get isOpen(): boolean {
    return this.linkIncarnation.session !== UNKNOWN_SESSION;
  }

  open(session: number): void {
    this.linkIncarnation = { ...this.linkIncarnation, session };
  }

  /** The number of frames in all incarnations. */
  get lastFrame(): number {
    return this.framesBefore + this.window.next - 1;
  }

  /**
   * Like {@link lastFrame}, for acknowledged frames. Frames of earlier incarnations count too, because their groups
   * were resumed.
   */
  get lastAcknowledged(): number {
    return this.framesBefore + this.window.first - 1;
  }

  /** Whether this group fits in the next frame too. */
  hasCapacityFor(group: number): boolean {
    const { groups } = this.window;
    return groups.isNoted(group) || groups.openLength < this.bounds.maxFrameGroups;
  }

  /** Records that the next frame covers this group up to this sequence. */
  note(group: number, sequence: number): void {
    this.window.groups.note(group, sequence);
  }

  /** Adds the writer's contents as a frame. */
  add(kind: number, nowMs: number, isCatchUp: boolean): void {
    if (!this.mayAdd(this.writer.length)) return;
    this.window.push(
      this.writer.finish(kind, this.linkIncarnation, this.window.next, this.confirmed),
      nowMs,
      isCatchUp,
    );
  }

  /** Adds a frame with ranges of a batch's records, which are copied only once. */
  addRecords(runs: RecordRuns, batch: number, ranges: RecordRanges, nowMs: number, isCatchUp: boolean): void {
    if (!this.mayAdd(REPLICATE_HEADER_BYTES + BATCH_HEADER_BYTES + ranges.bytes)) return;
    const { linkIncarnation, confirmed, window } = this;
    const wallMs = runs.wallMs[batch];
    const logical = runs.logicals[batch];
    const frame = this.writer.recordsFrame(
      runs.buffer,
      ranges,
      wallMs,
      logical,
      linkIncarnation,
      window.next,
      confirmed,
    );
    window.push(frame, nowMs, isCatchUp);
  }

  /** Sends as many frames as may be in flight. */
  transmit(): void {
    for (let frame = this.window.takeUnsent(); frame !== undefined; frame = this.window.takeUnsent()) {
      this.bytesSent += frame.length;
      this.send(frame);
    }
  }

  /** Asks the replica for its state. */
  poke(): void {
    this.writer.begin();
    const frame = this.writer.finish(
      REPLICATE_KINDS.poke,
      this.linkIncarnation,
      this.window.nextSent - 1,
      this.confirmed,
    );
    this.send(frame);
    this.writer.retire(frame);
  }

  /** Starts a new incarnation, in which nothing has been sent. */
  restart(): void {
    const { incarnation, generation } = this.linkIncarnation;
    this.linkIncarnation = { incarnation, generation: generation + 1, session: UNKNOWN_SESSION };
    this.confirmed = 0;
    this.isOverrun = false;
    this.framesBefore = this.lastFrame;
    this.window.clear();
  }

  private mayAdd(bytes: number): boolean {
    if (!this.isOverrun && !this.window.fits(bytes)) this.isOverrun = true;
    return !this.isOverrun;
  }
}
