/** Failure detection for cluster members: phi accrual on heartbeats, SWIM-style indirect probes and flap damping. */
export { MEMBERSHIP_BOUNDS } from './bounds.js';
export { MemberMonitor, type MonitoredMember, type Verdict, type MonitorCounters } from './member-monitor.js';
export {
  DEFAULT_DETECTOR_OPTIONS,
  DEFAULT_MEMBERSHIP_OPTIONS,
  membershipFaults,
  type DetectorOptions,
  type MembershipOptions,
} from './options.js';
export { ProbeRound } from './probe-round.js';
export type { RandomNumbers } from './probe-rounds.js';
