/**
 * The state that the log replicates to all coordinators: the cluster state, the enrolled coordinators and the recent
 * events.
 *
 * Snapshot layout: magic (u32), format version (u32), state (u32 length and protobuf), coordinators (u8 count, each as
 * in a command), events. Version 1, which releases up to 0.7.0 wrote at feature level 1, has no magic and no version.
 */
import {
  CLUSTER_LIMITS,
  decodeClusterState,
  EMPTY_CLUSTER_STATE,
  encodeClusterState,
  evolveAll,
  noticeOf,
  type AnyEventNotice,
  type ClusterEvent,
  type ClusterState,
  type EventBatch,
} from '#libs/control/cluster';
import { ByteReader, ByteWriter, DecodeError, UnsupportedVersionError } from '#libs/foundation/kernel';
import { COORDINATOR_BOUNDS } from '../context/bounds.js';
import type { StateMachine } from '../raft/raft-member.js';
import { decodeCommand, readCoordinator, writeCoordinator } from './commands.js';
import { EventHistory } from './event-history.js';

/** Larger than any state length, which is the first field of a version 1 snapshot. */
const MAGIC = 0x53434348; // HCCS
const SNAPSHOT_VERSION = 2;
const OLDEST_SNAPSHOT_VERSION = 1;

/** Space reserved for the coordinators and the length fields. */
const COORDINATORS_BYTES = 2048;

export class ReplicatedState implements StateMachine {
  cluster: ClusterState = EMPTY_CLUSTER_STATE;
  /** Raft ids by node id. */
  coordinators: ReadonlyMap<string, number> = new Map();
  readonly history = new EventHistory({
    maxEvents: COORDINATOR_BOUNDS.maxEventsKept,
    maxBytes: COORDINATOR_BOUNDS.maxEventBytesKept,
  });
  /**
   * The number of batches that did not follow from the current state. They are ignored. A correct leader produces none.
   */
  strayBatches = 0;

  /** Called for each event once it is applied. `encoded` is the encoded notice. */
  onApplied: (event: ClusterEvent, notice: AnyEventNotice, encoded: Uint8Array) => void = () => undefined;

  apply(bytes: Uint8Array, version: number): void {
    const command = decodeCommand(bytes, version);
    if (command.type === 'events') this.applyBatch(command.batch);
    else this.enrol(command.nodeId, command.raftId);
  }

  snapshot(): Uint8Array {
    const state = encodeClusterState(this.cluster);
    const writer = new ByteWriter(state.length + this.history.encodedBytes + COORDINATORS_BYTES);
    writer.u32(MAGIC);
    writer.u32(SNAPSHOT_VERSION);
    writer.u32(state.length);
    writer.bytes(state);
    writer.u8(this.coordinators.size);
    for (const [nodeId, raftId] of this.coordinators) writeCoordinator(writer, nodeId, raftId);
    this.history.write(writer);
    return writer.written();
  }

  restore(bytes: Uint8Array): void {
    if (bytes.length === 0) {
      this.cluster = EMPTY_CLUSTER_STATE;
      this.coordinators = new Map();
      return this.history.clear();
    }
    const reader = new ByteReader(bytes);
    const length = readLength(reader);
    const at = reader.skip(length);
    const cluster = decodeClusterState(bytes.subarray(at, at + length));
    const coordinators = new Map<string, number>();
    const count = reader.u8();
    if (count > CLUSTER_LIMITS.maxCoordinators) throw new DecodeError(`${count} coordinators: too many`);
    for (let i = 0; i < count; i++) {
      const { nodeId, raftId } = readCoordinator(reader);
      coordinators.set(nodeId, raftId);
    }
    this.history.read(reader);
    if (reader.remaining > 0) throw new DecodeError(`${reader.remaining} bytes after a snapshot`);
    this.cluster = cluster;
    this.coordinators = coordinators;
  }

  private applyBatch({ baseEventIndex, atMs, events }: EventBatch): void {
    if (baseEventIndex !== this.cluster.eventIndex) {
      this.strayBatches++;
      return;
    }
    const stores = new Map(this.cluster.table?.stores.map((store) => [store.id, store]));
    this.cluster = evolveAll(this.cluster, events);
    events.forEach((event, at) => {
      const store = event.type === 'StoreDefined' || event.type === 'StoreAltered' ? event.store : undefined;
      const notice = noticeOf(event, baseEventIndex + at + 1, atMs, store && stores.get(store.id));
      if (store !== undefined) stores.set(store.id, store);
      const encoded = this.history.add(notice);
      if (event.type === 'NodeForgotten') this.strike(event.nodeId);
      this.onApplied(event, notice, encoded);
    });
  }

  /** An enrolled name is never reassigned. If two processes claim it concurrently, the first one wins. */
  private enrol(nodeId: string, raftId: number): void {
    if (!this.coordinators.has(nodeId)) this.coordinators = new Map([...this.coordinators, [nodeId, raftId]]);
  }

  private strike(nodeId: string): void {
    if (!this.coordinators.has(nodeId)) return;
    this.coordinators = new Map([...this.coordinators].filter(([other]) => other !== nodeId));
  }
}

/** Returns the length of the state, after reading the header that snapshots have from version 2 on. */
function readLength(reader: ByteReader): number {
  const first = reader.u32();
  if (first !== MAGIC) return first;
  const version = reader.u32();
  if (version === SNAPSHOT_VERSION) return reader.u32();
  throw new UnsupportedVersionError('a snapshot', version, SNAPSHOT_VERSION, OLDEST_SNAPSHOT_VERSION);
}
