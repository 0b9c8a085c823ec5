/**
 * The start of a gateway, during which it replies LOADING, so that a health check does not pass before commands work.
 * Until the table arrives, the gateway does not know the users and serves nobody.
 * The phase is bounded once the table has arrived, because the partitions that have a primary must be served even if
 * others stay down. It never begins again.
 */
import type { CommandRow } from '#libs/commands';
import { errorText } from '#libs/foundation/kernel';

/** The commands that operators and the admin tools need to find out why a cluster does not start. */
const ADMIN_COMMANDS = /^(?:cluster|store\||hc\.|hstats$)/;

/**
 * The commands with which clients set up a connection and wait for `loading:0`, as they do with Redis. They reveal nothing,
 * and the first table checks their logins again.
 */
const SETUP_COMMANDS = /^(?:auth|hello|select|readonly|reset|quit|info|client\|set(?:name|info))$/;

export class LoadingPhase {
  isActive: boolean;
  private endMs: number | undefined;

  constructor(private readonly maxMs: number) {
    this.isActive = maxMs > 0;
  }

  /** Call this while the phase is active and the gateway has a table. */
  update(isReady: boolean, nowMs: number): void {
    this.endMs ??= nowMs + this.maxMs;
    this.isActive = !isReady && nowMs < this.endMs;
  }

  /** Returns the error for a command that may not run during the phase. */
  refusalOf({ name, flags }: CommandRow): string | undefined {
    const hasTable = this.endMs !== undefined;
    const mayRun = hasTable ? flags.includes('loading') || ADMIN_COMMANDS.test(name) : SETUP_COMMANDS.test(name);
    return mayRun ? undefined : errorText('LOADING');
  }
}
