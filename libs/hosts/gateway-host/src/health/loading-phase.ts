/**
 * The start of a gateway, during which it replies LOADING, so that a health check does not pass before commands work.
 * The phase is bounded once the table has arrived, because the partitions that have a primary must be served even if
 * others stay down. It never begins again.
 */
import type { CommandRow } from '#libs/commands';
import { errorText } from '#libs/foundation/kernel';

/** The commands that operators and the admin tools need to find out why a cluster does not start. */
const ADMIN_COMMANDS = /^(?:cluster|store\||hc\.|hstats$)/;

export class LoadingPhase {
  isActive: boolean;
  private endMs: number | undefined;

  constructor(private readonly maxMs: number) {
    this.isActive = maxMs > 0;
  }

  /** Call this while the phase is active and the gateway has a table. */
  update(hasPrimaries: boolean, nowMs: number): void {
    this.endMs ??= nowMs + this.maxMs;
    this.isActive = !hasPrimaries && nowMs < this.endMs;
  }
}

/** Returns the error for a command that may not run during the phase. */
export function loadingRefusal({ name, flags }: CommandRow): string | undefined {
  return flags.includes('loading') || ADMIN_COMMANDS.test(name) ? undefined : errorText('LOADING');
}
