/**
 * The primary's view of replication in a trace: one step per replica, from the execution to that replica's
 * acknowledgement. It also announces to each replica which requests the next records belong to.
 */
import { SPANS } from '#libs/foundation/ports';
import { encodeRequests, type ReplicatedRequest } from '#libs/protocol/wire';
import type { OperationTrace, Step, TouchedGroup } from './operation-trace.js';

/** Keeps a REQUESTS frame within the smallest bus message, at about 1 KiB per request at most. */
const MAX_FRAME_REQUESTS = 32;

export interface ReplicaStepsParts {
  /** The other owners of a group that this node leads. */
  replicasOf(group: number): Iterable<string>;
  hasAcknowledged(group: number, replica: string, sequence: number): boolean;
  /** Sends a frame in order with the replica's records. */
  send(replica: string, frame: Uint8Array): void;
}

interface AwaitedRecord {
  readonly step: Step;
  readonly sequence: number;
}

export class ReplicaSteps {
  private readonly awaited = new Map<number, AwaitedRecord[]>();
  /** The requests of the current turn, by replica. */
  private readonly announcements = new Map<string, ReplicatedRequest[]>();

  constructor(private readonly parts: ReplicaStepsParts) {}

  /** Starts the steps of an executed operation. A read has them only while it waits for earlier writes. */
  follow(trace: OperationTrace, nowMs: number): void {
    const { quorumWait: parent, subject, key } = trace;
    for (const [replica, { group, sequence, isChanged }] of this.lastRecords(trace)) {
      const attributes = {
        'messaging.system': 'nats',
        'messaging.operation.name': 'replicate',
        'messaging.operation.type': 'send',
        'hypercache.replica': replica,
      };
      const step = trace.begin(`${SPANS.replicate} ${replica}`, nowMs, {
        parent,
        isAsync: parent === undefined,
        replica,
        attributes,
      });
      append(this.awaited, group, { step, sequence });
      if (!isChanged) continue;
      const request = { context: trace.contextOf(step), operation: subject.operation, key, group, sequence };
      append(this.announcements, replica, request);
    }
  }

  /** Call this before the turn's records are sent. */
  announce(): void {
    if (this.announcements.size === 0) return;
    for (const [replica, requests] of this.announcements) {
      for (let at = 0; at < requests.length; at += MAX_FRAME_REQUESTS) {
        this.parts.send(replica, encodeRequests(requests.slice(at, at + MAX_FRAME_REQUESTS)));
      }
    }
    this.announcements.clear();
  }

  get isEmpty(): boolean {
    return this.awaited.size === 0;
  }

  onAcknowledged(group: number, replica: string, acknowledged: number, nowMs: () => number): void {
    const records = this.awaited.get(group);
    if (records === undefined) return;
    for (const { step, sequence } of records) {
      if (step.replica === replica && sequence <= acknowledged) step.end(nowMs());
    }
    this.pruneGroup(group, records);
  }

  /** Forgets the steps that have been ended from outside. */
  prune(): void {
    for (const [group, records] of this.awaited) this.pruneGroup(group, records);
  }

  private pruneGroup(group: number, records: readonly AwaitedRecord[]): void {
    const running = records.filter(({ step }) => step.endMs === undefined);
    if (running.length === 0) this.awaited.delete(group);
    else this.awaited.set(group, running);
  }

  /** A replica acknowledges a turn's records together, so one of the groups stands for all. A changed one is preferred. */
  private lastRecords({ groups, quorumWait }: OperationTrace): ReadonlyMap<string, TouchedGroup> {
    const records = new Map<string, TouchedGroup>();
    for (const touched of groups) {
      const { group, sequence, isChanged } = touched;
      if (!isChanged && quorumWait === undefined) continue;
      for (const replica of this.parts.replicasOf(group)) {
        if (records.get(replica)?.isChanged === true || this.parts.hasAcknowledged(group, replica, sequence)) continue;
        records.set(replica, touched);
      }
    }
    return records;
  }
}

function append<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}
