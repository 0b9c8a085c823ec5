import type { Clock } from '#libs/foundation/ports';
import { OperationsReader } from '#libs/protocol/wire';
import type { GatewayLink } from '../gateways/gateway-link.js';
import type { MissedNotices } from '../gateways/missed-notices.js';
import type { StorageStatistics } from '../stats/statistics.js';
import type { MalformedFrames } from './malformed-frames.js';
import type { OperationRunner } from './operation-runner.js';
import type { TableView } from './table-view.js';

export interface FrameSequencerParts {
  readonly clock: Clock;
  /** How long a frame may stay parked. */
  readonly parkMs: number;
  readonly table: TableView;
  readonly runner: OperationRunner;
  readonly statistics: StorageStatistics;
  readonly malformed: MalformedFrames;
  readonly missed: MissedNotices;
  requestTable(): void;
}

/**
 * Passes each gateway's frames to the runner in order and at most once. It drops duplicate and late frames. It parks a
 * frame that needs a newer cluster table, and all later frames of the same gateway.
 */
export class FrameSequencer {
  private readonly reader = new OperationsReader();

  constructor(private readonly parts: FrameSequencerParts) {}

  /** Takes a complete operations frame. Throws DecodeError. */
  receive(link: GatewayLink, frame: Uint8Array): void {
    const { reader } = this;
    const { table, runner, statistics } = this.parts;
    reader.open(frame);
    const { incarnation, lastSequence } = link;
    if (!link.accept(reader.incarnation, reader.sequence)) {
      statistics.duplicateFrames++;
      return;
    }
    if (incarnation === link.incarnation) this.parts.missed.onAccepted(link, lastSequence);
    const followsGap = incarnation === link.incarnation && reader.sequence !== ((lastSequence + 1) >>> 0 || 1);
    // The partitions to fence are unknown before the first table.
    if (followsGap && table.version > 0) {
      this.unpark(link);
      link.fenceAll(table.ownership.partitionCount);
      reader.open(frame);
    }
    if (link.parked.length > 0 || reader.tableVersion > table.version) {
      if (this.park(link, frame)) return;
      // The link cannot park more. Its earlier frames must run before this one.
      this.unpark(link);
      reader.open(frame);
    }
    runner.runFrame(link, reader);
  }

  /** Runs the link's parked frames. Operations that still need a newer table are rejected as stale. */
  unpark(link: GatewayLink): void {
    if (link.parked.length === 0) return;
    const { runner, malformed } = this.parts;
    for (const frame of link.takeParked()) {
      malformed.guard(() => {
        this.reader.open(frame);
        runner.runFrame(link, this.reader, link.parkedSinceMs);
      });
    }
  }

  /** Stops waiting for the table once the link's oldest frame has been parked for `parkMs`. */
  unparkOverdue(link: GatewayLink, nowMs: number): void {
    if (nowMs - link.parkedSinceMs >= this.parts.parkMs) this.unpark(link);
  }

  private park(link: GatewayLink, frame: Uint8Array): boolean {
    if (!link.park(frame, this.parts.clock.monotonicMs())) return false;
    this.parts.requestTable();
    return true;
  }
}
