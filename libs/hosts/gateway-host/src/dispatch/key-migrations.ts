/**
 * Runs MIGRATE. Each command has a session of its own at this gateway, because its WATCH must not mix with the client's, and
 * one connection to the target. `migration-steps.ts` decides what they send.
 */
import type { KeyMigration, MigrationOutcome } from '#libs/commands';
import type { RoutingTable } from '#libs/control/cluster';
import { concatBytes, DecodeError } from '#libs/foundation/kernel';
import type { ClientSocket, DialedSocket, Dialer } from '#libs/foundation/ports';
import { decodeReply, encodeCommand, replyLength, type RespValue } from '#libs/protocol/resp';
import type { GatewayPorts } from '../context/gateway-ports.js';
import { identityOfSteps } from '../sessions/client-identity.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { type LocalTrace, type LocalTraces, UNTRACED_STEP } from '../tracing/local-traces.js';
import { MigrationPlan, type MigrationStep, type MigrationSteps } from './migration-steps.js';
import type { CallerSocket } from './request-tracer.js';

const MAX_MIGRATIONS = 256;
/** The target's replies are short lines. */
const MAX_TARGET_REPLY_BYTES = 64 * 1024;
const NOTHING: Uint8Array = new Uint8Array(0);
const NOT_CONNECTED = { error: 'IOERR error or timeout connecting to the client' };
const NOT_READ = { error: 'IOERR error or timeout reading to target instance' };
const INTERRUPTED = { error: 'IOERR MIGRATE was interrupted, and a key may be on both servers' };

export type OnMigrated = (outcome: MigrationOutcome) => void;

export interface KeyMigrationsParts {
  readonly ports: Pick<GatewayPorts, 'dialer' | 'timers'>;
  readonly connections: {
    create(socket: ClientSocket): GatewaySession;
    receive(session: GatewaySession, chunk: Uint8Array): void;
    disconnect(session: GatewaySession): void;
  };
  readonly localTraces: LocalTraces;
  routing(): RoutingTable | undefined;
}

export class KeyMigrations {
  private readonly running = new Set<RunningMigration>();
  private isStopping = false;

  constructor(private readonly parts: KeyMigrationsParts) {}

  /** Calls back once. Meanwhile the client must execute no other command. */
  begin(client: GatewaySession, migration: KeyMigration, done: OnMigrated): void {
    const { dialer } = this.parts.ports;
    if (dialer === undefined || this.isStopping) return done(NOT_CONNECTED);
    if (this.running.size >= MAX_MIGRATIONS) return done({ error: 'BUSY this gateway runs too many MIGRATE commands' });
    const running = new RunningMigration({ ...this.parts, dialer, client, migration }, (outcome) => {
      this.running.delete(running);
      done(outcome);
    });
    this.running.add(running);
    running.advance();
  }

  stop(): void {
    this.isStopping = true;
    for (const running of this.running) running.finish(INTERRUPTED);
  }
}

interface RunningParts extends KeyMigrationsParts {
  readonly dialer: Dialer;
  readonly client: GatewaySession;
  readonly migration: KeyMigration;
}

class RunningMigration {
  private readonly steps: MigrationSteps;
  private readonly socket: CallerSocket;
  private readonly source: GatewaySession;
  private readonly trace: LocalTrace | undefined;
  private target: DialedSocket | undefined;
  /** The step whose replies are awaited. */
  private step: MigrationStep | undefined;
  private replies: RespValue[] = [];
  private unread = NOTHING;
  private isFinished = false;

  constructor(
    private readonly parts: RunningParts,
    private readonly done: OnMigrated,
  ) {
    const { store, storeId, database, levelFlags } = parts.client;
    this.steps = new MigrationPlan(parts.migration).steps();
    this.trace = parts.localTraces.current;
    this.socket = this.sourceSocket();
    this.source = parts.connections.create(this.socket);
    Object.assign(this.source, { store, storeId, database, levelFlags, authenticated: true, readsPrimary: true });
    this.source.actsFor = identityOfSteps(parts.client, 'migrate');
  }

  finish(outcome: MigrationOutcome): void {
    if (this.isFinished) return;
    this.isFinished = true;
    const { client, connections, migration } = this.parts;
    this.target?.destroy();
    connections.disconnect(this.source);
    // WAIT and reads from replicas must take the deletions for writes of the client.
    const routing = this.source.written && this.parts.routing();
    if (routing !== undefined) {
      for (const key of migration.keys) client.noteWrite(routing.partitionOf(client.storeId, key, 0, key.length));
    }
    this.done(outcome);
  }

  /** Continues at the end of the turn, because the gateway may be in the middle of a command or a reply. */
  advance(): void {
    const { replies, parts } = this;
    this.step = undefined;
    this.replies = [];
    parts.ports.timers.endOfTurn(() => {
      if (this.isFinished) return;
      const next = this.steps.next(replies);
      if (next.done === true) return this.finish(next.value);
      this.step = next.value;
      for (const bytes of next.value.commands.map(encodeCommand)) {
        if (next.value.server === 'source') this.runAtSource(bytes);
        else (this.target ??= this.connect()).write(bytes);
      }
    });
  }

  private runAtSource(command: Uint8Array): void {
    this.socket.caller = this.trace?.nextCommand() ?? UNTRACED_STEP;
    this.parts.connections.receive(this.source, command);
  }

  private onBytes(server: MigrationStep['server'], chunk: Uint8Array): void {
    const { step } = this;
    if (step?.server !== server) return this.finish(NOT_READ);
    this.unread = concatBytes([this.unread, chunk]);
    if (server === 'target' && this.unread.length > MAX_TARGET_REPLY_BYTES) return this.finish(NOT_READ);
    try {
      this.readReplies(step.commands.length);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return this.finish(NOT_READ);
    }
    if (this.replies.length < step.commands.length) return;
    if (this.unread.length > 0) this.finish(NOT_READ);
    else this.advance();
  }

  private readReplies(count: number): void {
    while (this.unread.length > 0 && this.replies.length < count) {
      const length = replyLength(this.unread, 0, this.unread.length);
      if (length === 0) return;
      if (length < 0) throw new DecodeError('malformed reply');
      this.replies.push(decodeReply(this.unread, 0, length));
      this.unread = length === this.unread.length ? NOTHING : this.unread.subarray(length);
    }
  }

  private connect(): DialedSocket {
    const { host, port, timeoutMs } = this.parts.migration;
    let failure = NOT_CONNECTED;
    return this.parts.dialer.connect(
      { host, port, idleMs: timeoutMs },
      {
        onConnect: () => void (failure = NOT_READ),
        onData: (chunk) => this.onBytes('target', chunk),
        onIdle: () => void (this.step?.server === 'target' && this.finish(failure)),
        onClose: () => this.finish(failure),
      },
    );
  }

  private sourceSocket(): ClientSocket {
    const close = (): void => this.parts.ports.timers.endOfTurn(() => this.finish(INTERRUPTED));
    return {
      remoteAddress: 'internal',
      localAddress: 'internal',
      queuedBytes: 0,
      write: (bytes, length = bytes.length) => {
        this.onBytes('source', bytes.subarray(0, length));
        return true;
      },
      pauseReading: () => undefined,
      resumeReading: () => undefined,
      end: close,
      destroy: close,
    };
  }
}
