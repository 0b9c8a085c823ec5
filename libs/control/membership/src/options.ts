import { MEMBERSHIP_BOUNDS } from './bounds.js';

/** Failure detection options. All except `intervalMs` may change while members are monitored. */
export interface MembershipOptions {
  /** The expected interval between a member's heartbeats. */
  readonly intervalMs: number;
  /** After this much silence a member is suspected regardless of phi. It is never declared down sooner. */
  readonly suspectAfterMs: number;
  /**
   * After this long without a heartbeat or probe reply, a member is declared down even without its peers' confirmation.
   */
  readonly downAfterMs: number;
  /** The phi at which a member is suspected. At 8, about one heartbeat in 10^7 is that late by chance. */
  readonly phiThreshold: number;
  /** The minimum standard deviation assumed for heartbeat intervals, however regular they were. */
  readonly minStdMs: number;
  /** How many peers are asked to probe a suspected member. With 0, it is only pinged directly. */
  readonly probePeers: number;
  /** How long a probe waits for the suspected member's reply. */
  readonly probeTimeoutMs: number;
  /** The half-life of a member's flap penalty. 0 disables flap damping. */
  readonly flapHalfLifeMs: number;
}

/** The options that may change at run time. */
export type MembershipTuning = Partial<Omit<MembershipOptions, 'intervalMs'>>;

/** The options that tune the detector, without the heartbeat interval and the silence thresholds. */
export type DetectorOptions = Omit<MembershipOptions, 'intervalMs' | 'suspectAfterMs' | 'downAfterMs'>;

export const DEFAULT_DETECTOR_OPTIONS: DetectorOptions = {
  phiThreshold: 8,
  minStdMs: 100,
  probePeers: 3,
  probeTimeoutMs: 300,
  flapHalfLifeMs: 15_000,
};

export const DEFAULT_MEMBERSHIP_OPTIONS: MembershipOptions = {
  intervalMs: 500,
  suspectAfterMs: 1_500,
  downAfterMs: 3_000,
  ...DEFAULT_DETECTOR_OPTIONS,
};

/** Validates options and returns one message per error; empty if they are valid. */
export function membershipFaults(options: MembershipOptions): readonly string[] {
  const { intervalMs, suspectAfterMs, downAfterMs, phiThreshold, minStdMs, probePeers, probeTimeoutMs } = options;
  const { maxProbePeers } = MEMBERSHIP_BOUNDS;
  const rows: readonly (readonly [isRight: boolean, fault: string])[] = [
    [intervalMs > 0, `intervalMs ${intervalMs}: must be more than 0`],
    [
      suspectAfterMs > intervalMs,
      `suspectAfterMs ${suspectAfterMs}: must be more than intervalMs, which is ${intervalMs}`,
    ],
    [
      downAfterMs > suspectAfterMs,
      `downAfterMs ${downAfterMs}: must be more than suspectAfterMs, which is ${suspectAfterMs}`,
    ],
    [phiThreshold > 0 && phiThreshold <= 100, `phiThreshold ${phiThreshold}: must be more than 0 and at most 100`],
    [minStdMs > 0, `minStdMs ${minStdMs}: must be more than 0`],
    [
      Number.isInteger(probePeers) && probePeers >= 0 && probePeers <= maxProbePeers,
      `probePeers ${probePeers}: must be an integer from 0 to ${maxProbePeers}`,
    ],
    [probeTimeoutMs > 0, `probeTimeoutMs ${probeTimeoutMs}: must be more than 0`],
    [options.flapHalfLifeMs >= 0, `flapHalfLifeMs ${options.flapHalfLifeMs}: must be 0 or more`],
  ];
  return rows.flatMap(([isRight, fault]) => (isRight ? [] : [fault]));
}
