/** The faults of a production run: a fixed list of steps that repeats, one fault at a time. */
import type { SimRng } from '#libs/testing/simulator';
import type { Cast } from '../nemesis/draw-episode.js';
import { type Episode, type Fault, FOLLOWER, LEADER } from '../nemesis/fault.js';

/** In the order in which they run. */
export const STEP_NAMES = [
  'kill-storage',
  'pause-nats',
  'kill-leader',
  'pause-gateway',
  'join',
  'kill-nats',
  'pause-storage',
  'kill-gateway',
  'pause-leader',
  'drain',
  'kill-follower',
  'pause-follower',
  'roll',
] as const;
export type StepName = (typeof STEP_NAMES)[number];

/** Long enough for the cluster to detect the failure and to fail over. */
const LASTS_MS = { min: 5_000, max: 12_000 };
/** The calm before a fault if the previous one has taken its whole period. */
const MIN_CALM_MS = 3_000;

export interface PlanSettings {
  readonly steps: readonly StepName[];
  readonly faultEverySeconds: number;
  readonly once: boolean;
}

export class Plan {
  /** The steps that have been handed out, in order. */
  readonly begun: StepName[] = [];
  private readonly turns = new Map<readonly string[], number>();

  constructor(
    private readonly cast: Cast,
    private readonly bus: readonly string[],
    private readonly rng: SimRng,
  ) {}

  /** The first fault begins after half a period. Request each episode only after the previous one has healed. */
  *episodes({ steps, faultEverySeconds, once }: PlanSettings, nowMs: () => number): Generator<Episode> {
    const periodMs = faultEverySeconds * 1_000;
    let dueMs = nowMs() + periodMs / 2;
    do {
      for (const step of steps) {
        const calmMs = Math.max(MIN_CALM_MS, dueMs - nowMs());
        dueMs = nowMs() + calmMs + periodMs;
        this.begun.push(step);
        yield { calmMs, faults: [this.faultOf(step)] };
      }
    } while (!once);
  }

  private faultOf(step: StepName): Fault {
    const { storage, coordinators, gateways, newcomer } = this.cast;
    const timing = { delayMs: 0, lastsMs: Math.round(this.rng.between(LASTS_MS.min, LASTS_MS.max)) };
    const signal = (target: string): Fault => ({
      kind: step.startsWith('kill') ? 'kill' : 'pause',
      targets: [target],
      ...timing,
    });
    switch (step) {
      case 'kill-storage':
      case 'pause-storage':
        return signal(this.nextOf(storage));
      case 'kill-nats':
      case 'pause-nats':
        return signal(this.nextOf(this.bus));
      case 'kill-gateway':
      case 'pause-gateway':
        return signal(this.nextOf(gateways));
      case 'kill-leader':
      case 'pause-leader':
        return signal(LEADER);
      case 'kill-follower':
      case 'pause-follower':
        return signal(FOLLOWER);
      case 'join':
        return { kind: 'join', targets: [newcomer], ...timing };
      case 'drain':
        return { kind: 'drain', way: 'command', targets: [this.nextOf(storage)], ...timing };
      case 'roll':
        return {
          kind: 'roll',
          targets: [...this.bus, ...coordinators, ...storage, ...gateways],
          delayMs: 0,
          lastsMs: 0,
        };
    }
  }

  /** The processes of a role take turns. The NATS server that was hit last has lost its clients, so it would prove little. */
  private nextOf(role: readonly string[]): string {
    const turn = this.turns.get(role) ?? this.rng.below(role.length);
    this.turns.set(role, turn + 1);
    return role[turn % role.length];
  }
}
