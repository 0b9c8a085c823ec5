/** The faults of a production run: a fixed list of steps that repeats, one fault at a time. */
import type { SimRng } from '#libs/testing/simulator';
import type { Exposure } from '../illness/illness-injector.js';
import { type Illness, ILLNESSES, SYMPTOMS } from '../illness/illness.js';
import type { Cast } from '../nemesis/draw-episode.js';
import { BUSIEST_NATS, type Episode, type Fault, FOLLOWER, LEADER } from '../nemesis/fault.js';

/** A step with the name of an illness hits a storage node. */
export const ILLNESS_STEPS = [...ILLNESSES, 'hung-leader-disk', 'slow-nats'] as const;

/**
 * In the order in which they run. An hour repeats the first four. The archiver reads the whole store after a change of prefixes,
 * so those come early: the final restore then depends on the points that were taken during the other faults.
 */
export const STEP_NAMES = [
  'kill-storage',
  'kill-archiver',
  'pause-nats',
  'kill-leader',
  'gather-keys',
  'pause-gateway',
  'join',
  'kill-nats',
  'pause-storage',
  'spread-keys',
  'kill-gateway',
  'pause-leader',
  'drain',
  'kill-follower',
  'pause-follower',
  'roll',
  ...ILLNESS_STEPS,
] as const;
export type StepName = (typeof STEP_NAMES)[number];

/** Long enough for the cluster to detect the failure and to fail over. */
const LASTS_MS = { min: 5_000, max: 12_000 };
/** Long enough for a demotion, or for a move to another NATS server. */
const ILLNESS_MS = 14_000;
/** The calm before a fault if the previous one has taken its whole period. */
const MIN_CALM_MS = 3_000;

export interface PlanSettings {
  readonly steps: readonly StepName[];
  readonly faultEverySeconds: number;
  readonly once: boolean;
}

/** Returns the disks and links that the cluster must prepare for these steps. */
export function exposuresOf(steps: readonly StepName[], cast: Cast): Exposure[] {
  const ofStorage = ILLNESSES.filter((illness) => steps.includes(illness)).map((illness) => ({
    illness,
    targets: storageTargetsOf(illness, cast),
  }));
  return steps.includes('hung-leader-disk')
    ? [...ofStorage, { illness: 'hung-disk', targets: cast.coordinators }]
    : ofStorage;
}

/** A link fault needs a proxy, which adds latency. Only one storage node therefore gets those faults. */
export function storageTargetsOf(illness: Illness, { storage }: Cast): readonly string[] {
  return SYMPTOMS[illness].part === 'link' ? storage.slice(-1) : storage;
}

export const needsSlowDisks = (step: StepName): boolean =>
  step === 'hung-leader-disk' || ILLNESSES.some((illness) => illness === step && SYMPTOMS[illness].part === 'disk');

export class Plan {
  /** The steps that have been handed out, in order. */
  readonly begun: StepName[] = [];
  private readonly turns = new Map<string, number>();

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
    const ill = (illness: Illness, target: string): Fault => ({
      kind: 'ill',
      illness,
      targets: [target],
      delayMs: 0,
      lastsMs: ILLNESS_MS,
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
      case 'kill-archiver':
        return { kind: 'archiver', targets: [], ...timing };
      case 'gather-keys':
        return { kind: 'prefixes', way: 'gather', targets: gateways.slice(0, 1), delayMs: 0, lastsMs: 0 };
      case 'spread-keys':
        return { kind: 'prefixes', way: 'spread', targets: gateways.slice(-1), delayMs: 0, lastsMs: 0 };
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
      case 'hung-leader-disk':
        return ill('hung-disk', LEADER);
      case 'slow-nats':
        return ill('slow-cpu', BUSIEST_NATS);
      default:
        return ill(step, this.nextOf(storageTargetsOf(step, this.cast)));
    }
  }

  /** The processes of a role take turns. The NATS server that was hit last has lost its clients, so it would prove little. */
  private nextOf(role: readonly string[]): string {
    const turn = this.turns.get(role.join()) ?? this.rng.below(role.length);
    this.turns.set(role.join(), turn + 1);
    return role[turn % role.length];
  }
}
