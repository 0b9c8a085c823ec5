import type { Turn } from '../../context/turn.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';

/** Work for clients that runs at the end of the turn, when no command is in progress. A client has at most one task. */
export class TurnTasks {
  private tasks: { readonly session: GatewaySession; readonly run: () => void }[] = [];

  constructor(
    private readonly turn: Turn,
    private readonly onFailed: (session: GatewaySession, error: unknown) => void,
  ) {}

  get count(): number {
    return this.tasks.length;
  }

  add(session: GatewaySession, run: () => void): void {
    this.tasks.push({ session, run });
    this.turn.open();
  }

  /** Tasks that are added meanwhile run in the next turn. */
  run(): void {
    const { tasks } = this;
    if (tasks.length === 0) return;
    this.tasks = [];
    for (const { session, run } of tasks) {
      try {
        run();
      } catch (error) {
        this.onFailed(session, error);
      }
    }
  }
}
