/** Serves the gateway commands that take several steps in a store, and drops a store's search indexes after a flush. */
import type { CommandRow, Cursors, Procedure } from '#libs/commands';
import {
  type ChangeOutcome,
  type ClusterChange,
  CONSISTENCY_LEVELS,
  type ForgetMarker,
  type IndexEdit,
  type TableStore,
} from '#libs/control/cluster';
import { latin1Bytes, utf8Text } from '#libs/foundation/kernel';
import type { Clock, Logger, Timers } from '#libs/foundation/ports';
import { REPLIES } from '#libs/protocol/resp';
import { CONSISTENCY, consistencyOf } from '#libs/protocol/wire';
import { type ClientIdentity, identityOfSteps } from '../sessions/client-identity.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { ReplySink } from '../sessions/reply-sink.js';
import type { LocalTrace, LocalTraces } from '../tracing/local-traces.js';
import type { NestedCommands } from './nested-commands.js';

const MINUS = 0x2d;
const MAX_LOGGED_PATTERN_BYTES = 1024;

export interface ProceduresParts {
  readonly ports: { readonly clock: Clock; readonly timers: Timers; readonly logger: Logger };
  readonly nested: NestedCommands;
  readonly localTraces: LocalTraces;
  readonly cursors: Cursors;
  /** Index definitions and the markers of HISTORY-FORGET share the libraries' part of the cluster table. */
  readonly scripts: { readonly maxLibrariesBytes: number };
  stores(): readonly TableStore[];
  change(changes: readonly ClusterChange[], onOutcome: (outcome: ChangeOutcome) => void): void;
}

export class Procedures {
  constructor(private readonly parts: ProceduresParts) {}

  /** Call this while the session still has the consistency level of the request. */
  servicesFor(
    session: GatewaySession,
    command: CommandRow,
  ): Omit<Procedure, 'refusal' | 'writableKeys' | 'noteWrites' | 'finish'> {
    const { ports, nested, cursors, localTraces } = this.parts;
    // A cursor uses these services after the session has moved on.
    const { user, protocol, store, storeId, database } = session;
    const consistency = CONSISTENCY_LEVELS.find((level) => CONSISTENCY[level] === consistencyOf(session.levelFlags));
    const client = identityOfSteps(session, command.name);
    return {
      user,
      protocol,
      cursors,
      store: () => this.storeOf({ storeId }),
      run: (words, onValue) => nested.add(store, words, onValue, { database, consistency, client }),
      isClientGone: () => session.isClosed,
      hasClientEnded: () => session.pacing.hasEndedInput || session.isAbandoned,
      changeIndex: (edit, onOutcome) => this.changeIndex(session, edit, onOutcome),
      forgetHistory: (pattern, atMs, onOutcome) =>
        this.forgetHistory({ store, storeId }, client(), { database, pattern, atMs }, onOutcome),
      monotonicMs: () => ports.clock.monotonicMs(),
      after: (delayMs, resume) => void ports.timers.after(delayMs, localTraces.keep(resume)),
    };
  }

  /** As in Redis, flushing database 0 drops the indexes. Returns `sink` itself for other commands, and without indexes. */
  withIndexesFlushed(
    sink: ReplySink,
    session: GatewaySession,
    { name }: CommandRow,
    trace: LocalTrace | undefined,
  ): ReplySink {
    const flushes = name === 'flushall' || (name === 'flushdb' && session.database === 0);
    if (!flushes || this.storeOf(session)?.indexes === undefined) return sink;
    const onReply: ReplySink['onReply'] = (position, buffer, offset, length) => {
      const finish = (reply: Uint8Array): void => sink.onReply(position, reply, 0, reply.length);
      if (buffer[offset] === MINUS) return finish(buffer.subarray(offset, offset + length));
      const dropIndexes = (): void =>
        this.changeIndex(session, { action: 'drop-all', name: '', words: [] }, (outcome) => {
          if (outcome.ok) return finish(REPLIES.ok);
          finish(latin1Bytes(`-ERR the keys were removed, but the search indexes may remain: ${outcome.reason}\r\n`));
        });
      if (trace === undefined) dropIndexes();
      else this.parts.localTraces.bind(trace, dropIndexes)();
    };
    return { onReply };
  }

  private storeOf({ storeId }: Pick<GatewaySession, 'storeId'>): TableStore | undefined {
    return this.parts.stores().find(({ id }) => id === storeId);
  }

  private forgetHistory(
    { store, storeId }: Pick<GatewaySession, 'store' | 'storeId'>,
    { user, address, name }: ClientIdentity,
    marker: ForgetMarker,
    onOutcome: (outcome: ChangeOutcome) => void,
  ): void {
    const { ports, scripts } = this.parts;
    const pattern = utf8Text(latin1Bytes(marker.pattern.slice(0, MAX_LOGGED_PATTERN_BYTES)));
    const details = { user, address, name, store, database: marker.database, pattern };
    // The line comes first, because the change may be made even if this gateway never learns the outcome.
    ports.logger.log('WARN', 'GATEWAY', 'HISTORY-FORGET was requested', { details });
    this.parts.change([{ type: 'ForgetHistory', storeId, marker, maxBytes: scripts.maxLibrariesBytes }], onOutcome);
  }

  private changeIndex({ storeId }: GatewaySession, edit: IndexEdit, onOutcome: (outcome: ChangeOutcome) => void): void {
    this.parts.change(
      [{ type: 'ChangeIndex', storeId, maxBytes: this.parts.scripts.maxLibrariesBytes, ...edit }],
      onOutcome,
    );
  }
}
