export {
  memberFlags,
  natsMember,
  serviceMember,
  serviceMembers,
  type ClusterFolders,
  type MemberOptions,
  type Place,
} from './cluster-members.js';
export {
  ClusterProcess,
  type MemberSettings,
  type ProcessPorts,
  type ProcessRole,
  type ProcessState,
} from './cluster-process.js';
export { ensureNatsPassword, natsLoginEnvironment, natsPasswordFile } from './nats-logins.js';
export { findNatsServer, NATS_ENVIRONMENT, NATS_HOST } from './nats-server.js';
export { flagHint, lastWarning } from './process-log.js';
export * from '#libs/server/service-process';
