import { ClusterMember, type ClusterMemberHost, drawIncarnation } from '#libs/hosts/cluster-member';
import { FEATURE_LEVEL } from '#libs/control/cluster';
import type { GatewayPorts } from '../context/gateway-ports.js';
import type { GatewayOptions } from '../context/options.js';

/** This gateway as a member of its cluster. */
export function gatewayMember(ports: GatewayPorts, options: GatewayOptions, host: ClusterMemberHost): ClusterMember {
  const { cluster, nodeId, softwareVersion, zone, advertise: endpoints, heartbeatMs, tableRequestMs } = options;
  const { clusterId = '', featureLevel = FEATURE_LEVEL, capabilities = [] } = options;
  const identity = {
    cluster,
    clusterId,
    nodeId,
    role: 'gateway',
    softwareVersion,
    endpoints,
    zone,
    weight: 1,
  } as const;
  return new ClusterMember(
    ports.control,
    ports,
    { ...identity, heartbeatMs, tableRequestMs, featureLevel, capabilities },
    host,
    drawIncarnation(ports.rng),
  );
}
