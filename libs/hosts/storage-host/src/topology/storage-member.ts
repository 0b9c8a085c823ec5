import { FEATURE_LEVEL } from '#libs/control/cluster';
import { ClusterMember, type ClusterMemberHost } from '#libs/hosts/cluster-member';
import type { StorageOptions } from '../context/options.js';
import type { TurnClock } from '../persistence/turn-clock.js';
import type { StoragePorts } from '../context/storage-ports.js';

/** Creates the cluster member of this storage node. */
export function storageMember(
  ports: StoragePorts,
  options: StorageOptions,
  host: ClusterMemberHost,
  incarnation: number,
  turns: TurnClock,
): ClusterMember {
  const { advertise, featureLevel = FEATURE_LEVEL } = options;
  const endpoints = { host: advertise.host, respPort: 0, httpPort: 0, adminPort: advertise.adminPort };
  return new ClusterMember(
    ports.control,
    { ...ports, clock: turns.nodeTime },
    { ...options, role: 'storage-node', endpoints, featureLevel },
    { ...host, turnMs: () => turns.nowMs() },
    incarnation,
  );
}
