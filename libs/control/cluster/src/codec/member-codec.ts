import { check, toIncarnation, toName, toPort, toToken, toVisibleText } from './decode.js';
import type { TableNode as NodeMessage } from '../generated/hypercache/control/v1/cluster_table_pb.js';
import type { Heartbeat as HeartbeatMessage } from '../generated/hypercache/control/v1/heartbeat_pb.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { MEMBER_ROLES } from '../table/member.js';

/** Decodes the fields that describe a member, which its heartbeat and its entry in the table have in common. */
export function toMember(message: NodeMessage | HeartbeatMessage) {
  const { endpoints, weight } = message;
  check(weight >= 1 && weight <= CLUSTER_LIMITS.maxWeight, `weight ${weight}: out of range`);
  check(endpoints !== undefined, 'endpoints: missing');
  return {
    nodeId: toToken(message.nodeId, 'node id'),
    role: toName(MEMBER_ROLES, message.role, 'role'),
    incarnation: toIncarnation(message.incarnation),
    softwareVersion: toVisibleText(message.softwareVersion, 'software version'),
    endpoints: {
      host: toVisibleText(endpoints.host, 'host', CLUSTER_LIMITS.maxHostLength),
      respPort: toPort(endpoints.respPort, 'RESP port'),
      httpPort: toPort(endpoints.httpPort, 'HTTP port'),
      adminPort: toPort(endpoints.adminPort, 'admin port'),
    },
    zone: toVisibleText(message.zone, 'zone'),
    weight,
  };
}
