export { BusEventBus } from './state/bus-event-bus.js';
export type { CoordinatorCounters } from './context/coordinator-counters.js';
export { CoordinatorHost, type CoordinatorDependencies } from './coordinator-host.js';
export {
  DEFAULT_COORDINATOR_OPTIONS,
  coordinatorOptions,
  type CoordinatorIdentity,
  type CoordinatorOptions,
} from './context/options.js';
export { otherClusterText } from './group/other-cluster-text.js';
export { CoordinatorFilesError, decodeIdentity, IDENTITY_PATH, RAFT_FOLDER } from './group/identity-file.js';
export { DEFAULT_RAFT_OPTIONS, type RaftOptions } from './raft/raft-timing.js';
export type { RaftMember } from './raft/raft-member.js';
export { decodeCommand, type ReplicatedCommand } from './state/commands.js';
export { COORDINATOR_SUBJECTS, type CoordinatorSubject } from './inbox/coordinator-subjects.js';
export { loadLogReports } from './members/log-reports-file.js';
export { ReplicatedState } from './state/replicated-state.js';
