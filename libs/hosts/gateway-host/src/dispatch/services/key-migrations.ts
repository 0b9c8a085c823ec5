/**
 * Runs MIGRATE. Each command has a session of its own at this gateway, because its WATCH must not mix with the client's, and
 * one connection to the target. `migration-steps.ts` decides what they send.
 */
import type { Conversation, KeyMigration, MigrationOutcome, Procedure } from '#libs/commands';
import type { Task } from '#libs/foundation/kernel';
import type { DialedSocket, Dialer } from '#libs/foundation/ports';
import type { GatewayPorts } from '../../context/gateway-ports.js';
import { PeerConversation } from '../nested/conversations.js';
import { MigrationPlan } from './migration-steps.js';

const MAX_MIGRATIONS = 256;
/** The target's replies are short lines. */
const MAX_TARGET_REPLY_BYTES = 64 * 1024;
const NOT_CONNECTED = 'IOERR error or timeout connecting to the client';
const NOT_READ = 'IOERR error or timeout reading to target instance';
const INTERRUPTED = 'IOERR MIGRATE was interrupted, and a key may be on both servers';

export class KeyMigrations {
  private readonly running = new Set<readonly Conversation[]>();
  private isStopping = false;

  constructor(private readonly ports: Pick<GatewayPorts, 'dialer' | 'timers'>) {}

  *run(procedure: Procedure, migration: KeyMigration): Task<MigrationOutcome> {
    const { dialer } = this.ports;
    if (dialer === undefined || this.isStopping) return { error: NOT_CONNECTED };
    if (this.running.size >= MAX_MIGRATIONS) return { error: 'BUSY this gateway runs too many MIGRATE commands' };
    const servers = [procedure.caller.connect(), this.dial(dialer, migration)] as const;
    this.running.add(servers);
    try {
      return yield* new MigrationPlan(migration, ...servers).run(procedure);
    } finally {
      this.running.delete(servers);
      for (const server of servers) server.close();
    }
  }

  stop(): void {
    this.isStopping = true;
    for (const server of [...this.running].flat()) server.fail(INTERRUPTED);
  }

  /** Connects at the first command. */
  private dial(dialer: Dialer, { host, port, timeoutMs }: KeyMigration): Conversation {
    let failure = NOT_CONNECTED;
    let socket: DialedSocket | undefined;
    const handler: Parameters<Dialer['connect']>[1] = {
      onConnect: () => void (failure = NOT_READ),
      onData: (chunk) => target.onBytes(chunk),
      onIdle: () => void (target.isWaiting && target.fail(failure)),
      onClose: () => target.fail(failure),
    };
    const target = new PeerConversation(this.ports.timers, {
      unreadable: NOT_READ,
      maxReplyBytes: MAX_TARGET_REPLY_BYTES,
      write: (command) => (socket ??= dialer.connect({ host, port, idleMs: timeoutMs }, handler)).write(command),
      close: () => socket?.destroy(),
    });
    return target;
  }
}
