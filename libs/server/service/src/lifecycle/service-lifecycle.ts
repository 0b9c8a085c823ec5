/**
 * Orders startup and shutdown. Nest runs its hooks by module distance, which does not reflect the required order. Here
 * each component registers for a phase, and the phases run in sequence.
 */
import type { Logger } from '#libs/foundation/ports';

/**
 * The startup order. Persisted state is recovered before other nodes expect heartbeats from this process, and hosts
 * subscribe, and have imported Redis's files, before the first client can connect.
 */
export const START_PHASES = ['open-folder', 'recover', 'start-hosts', 'import', 'open-listeners'] as const;
export type StartPhase = (typeof START_PHASES)[number];

/**
 * The shutdown order. Clients are directed to other gateways, listeners close and in-flight replies are sent, gateways
 * finish, storage nodes leave while the coordinator still runs, and the bus connections close last.
 */
export const STOP_PHASES = [
  'withdraw',
  'close-listeners',
  'stop-gateway',
  'stop-storage',
  'stop-coordinator',
  'flush',
  'disconnect',
] as const;
export type StopPhase = (typeof STOP_PHASES)[number];

type Step<Phase> = { readonly phase: Phase; readonly name: string; readonly run: () => Promise<void> };

export class ServiceLifecycle {
  private readonly starts: Step<StartPhase>[] = [];
  private readonly stops: Step<StopPhase>[] = [];

  constructor(private readonly logger: Logger) {}

  onStart(phase: StartPhase, name: string, run: () => Promise<void>): void {
    this.starts.push({ phase, name, run });
  }

  onStop(phase: StopPhase, name: string, run: () => Promise<void>): void {
    this.stops.push({ phase, name, run });
  }

  /** Runs the start steps in order. Rejects as soon as one fails. */
  async start(): Promise<void> {
    for (const phase of START_PHASES) {
      for (const step of this.starts) if (step.phase === phase) await this.run(step);
    }
  }

  /** Runs the stop phases. The steps of one phase run concurrently. A failed step is logged and the others continue. */
  async stop(): Promise<void> {
    for (const phase of STOP_PHASES) {
      const steps = this.stops.filter((step) => step.phase === phase);
      await Promise.all(steps.map((step) => this.runSafely(step)));
    }
  }

  private async runSafely(step: Step<StopPhase>): Promise<void> {
    try {
      await this.run(step);
    } catch (error) {
      this.logger.log('ERROR', 'LIFECYCLE', `${step.name} did not stop as it should`, { error });
    }
  }

  private async run(step: Step<string>): Promise<void> {
    this.logger.log('DEBUG', 'LIFECYCLE', `${step.phase}: ${step.name}`);
    await step.run();
  }
}
