/** Connects the tracing of a primary's operations to its replication state. */
import { partitionOf } from '#libs/durability/replication';
import type { Logger } from '#libs/foundation/ports';
import type { StoragePorts } from '../context/storage-ports.js';
import { ReplicaSteps } from '../tracing/replica-steps.js';
import type { GroupLeadership } from './group-leadership.js';
import { HeldReplyTraces } from './held-reply-traces.js';

export interface ReplicationTracingParts {
  readonly ports: Pick<StoragePorts, 'clock' | 'telemetry' | 'logger'>;
  readonly leadership: GroupLeadership;
  send(replica: string, frame: Uint8Array): void;
}

export class ReplicationTracing {
  readonly replicaSteps: ReplicaSteps;
  readonly heldReplies: HeldReplyTraces;
  private readonly nowMs: () => number;
  private readonly logger: Logger;

  constructor({ ports, leadership, send }: ReplicationTracingParts) {
    const { tracker, numbers } = leadership;
    const progress = {
      replicasOf: (group: number) => leadership.othersOf(group),
      hasAcknowledged: (group: number, replica: string, sequence: number) =>
        tracker.isAt(group, numbers.of(replica), sequence),
    };
    this.logger = ports.logger;
    this.nowMs = () => ports.clock.monotonicMs();
    this.replicaSteps = new ReplicaSteps({ ...progress, send });
    const mayReport = (): boolean => ports.telemetry.enabled;
    this.heldReplies = new HeldReplyTraces({ ...progress, mayReport, nowMs: this.nowMs });
  }

  onAcknowledged(group: number, replica: string, sequence: number): void {
    this.heldReplies.acknowledger = replica;
    if (!this.replicaSteps.isEmpty) this.replicaSteps.onAcknowledged(group, replica, sequence, this.nowMs);
    if (!this.logger.isEnabled('TRACE', 'REPLICATION')) return;
    const details = { replica, partition: partitionOf(group), sequence };
    this.logger.log('TRACE', 'REPLICATION', 'records acknowledged', { details });
  }
}
