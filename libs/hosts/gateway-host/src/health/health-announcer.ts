/** Logs and publishes the start and the end of each health condition, once. */
import type { HealthView } from '#libs/commands';
import { CLUSTER_LIMITS } from '#libs/control/cluster';
import type { Logger } from '#libs/foundation/ports';
import type { PublishEvent } from '#libs/hosts/cluster-member';

const CONDITIONS = [
  {
    list: 'slowNodes',
    component: 'GATEWAY',
    events: ['HighLatency', 'HighLatencyEnded'],
    began: (nodeId: string) => `storage node ${nodeId} is slow: check its CPU, disk and network`,
    ended: (nodeId: string) => `storage node ${nodeId} is no longer slow`,
  },
  {
    list: 'laggingReplicas',
    component: 'REPLICATION',
    events: ['ReplicaLagging', 'ReplicaLagEnded'],
    began: (nodeId: string) => `the replicas on ${nodeId} lag behind their primaries`,
    ended: (nodeId: string) => `the replicas on ${nodeId} no longer lag`,
  },
  {
    list: 'refusingDisks',
    component: 'PERSISTENCE',
    events: ['DiskRefusing', 'DiskRecovered'],
    began: (nodeId: string) => `storage node ${nodeId} cannot write its log: check its disk`,
    ended: (nodeId: string) => `storage node ${nodeId} no longer reports a failing log`,
  },
  {
    list: 'missingCoordinators',
    component: 'MEMBERSHIP',
    events: ['CoordinatorMissing', 'CoordinatorReturned'],
    began: (nodeId: string) => `coordinator ${nodeId} is missing: start it, or remove it with CLUSTER FORGET`,
    ended: (nodeId: string) => `coordinator ${nodeId} is no longer missing`,
  },
] as const;

export class HealthAnnouncer {
  constructor(
    /** The node id of this gateway. */
    private readonly observer: string,
    private readonly logger: Logger,
    private readonly publish: PublishEvent,
  ) {}

  /** `isMember` is false for a node that was forgotten. Its conditions end without a recovery. */
  announceChanges(before: HealthView, after: HealthView, isMember: (nodeId: string) => boolean): void {
    const { observer, logger, publish } = this;
    for (const { list, component, events, began, ended } of CONDITIONS) {
      for (const nodeId of after[list].filter((each) => !before[list].includes(each))) {
        logger.log('WARN', component, began(nodeId), { details: { event: events[0], target: nodeId } });
        publish(events[0], { nodeId, observer });
      }
      for (const nodeId of before[list].filter((each) => !after[list].includes(each) && isMember(each))) {
        logger.log('INFO', component, ended(nodeId), { details: { event: events[1], target: nodeId } });
        publish(events[1], { nodeId, observer });
      }
    }
  }

  announceSplit(silentMembers: readonly string[]): void {
    const unreachable = silentMembers.join(' ').slice(0, CLUSTER_LIMITS.maxReasonLength);
    const message = 'this gateway is cut off from a quorum of coordinators: the network is split, or they are down';
    this.logger.log('WARN', 'MEMBERSHIP', message, { details: { event: 'ClusterSplit', unreachable } });
    this.publish('ClusterSplit', { observer: this.observer, unreachable });
  }

  announceMerge(): void {
    const details = { event: 'ClusterMerged' };
    this.logger.log('INFO', 'MEMBERSHIP', 'this gateway reaches a quorum of coordinators again', { details });
    this.publish('ClusterMerged', { observer: this.observer });
  }
}
