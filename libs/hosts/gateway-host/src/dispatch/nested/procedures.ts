/** Serves the gateway commands that reply later, and drops a store's search indexes after a flush. */
import {
  type CommandRow,
  CONNECTION_CLOSED,
  type Conversation,
  type Cursors,
  Procedure,
  type ProcedureCaller,
  type ProcedureScope,
  settled,
  type WriteReply,
} from '#libs/commands';
import {
  type Requester,
  type ChangeOutcome,
  type ClusterChange,
  CONSISTENCY_LEVELS,
  DEFAULT_STORE_ID,
  DEFAULT_STORE_NAME,
  type ForgetMarker,
  type IndexEdit,
  type TableStore,
  withoutStoreList,
} from '#libs/control/cluster';
import { latin1Bytes, startTask, type Task, utf8Text, waitFor } from '#libs/foundation/kernel';
import type { ClientSocket } from '#libs/foundation/ports';
import { REPLIES, RequestScanner, RespError } from '#libs/protocol/resp';
import { CONSISTENCY, consistencyOf } from '#libs/protocol/wire';
import type { ChangeCluster, GatewayBase } from '../../context/gateway-base.js';
import { type ClientIdentity, identityOf, identityOfSteps } from '../../sessions/client-identity.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { ReplySink } from '../../sessions/reply-sink.js';
import { type LocalTrace, type LocalTraces, UNTRACED_STEP } from '../../tracing/local-traces.js';
import { PeerConversation } from './conversations.js';
import type { NestedCommands } from './nested-commands.js';
import type { CallerSocket } from '../tracing/request-tracer.js';

const MINUS = 0x2d;
const MAX_LOGGED_PATTERN_BYTES = 1024;
const STOPPING = 'ERR the gateway is shutting down, and the command was broken off';
const NO_STORE = { store: DEFAULT_STORE_NAME, storeId: DEFAULT_STORE_ID, database: 0, levelFlags: 0 };

export interface ProceduresParts extends GatewayBase {
  readonly nested: NestedCommands;
  readonly localTraces: LocalTraces;
  readonly cursors: Cursors;
  /** Index definitions and the markers of HISTORY-FORGET share the libraries' part of the cluster table. */
  readonly scripts: { readonly maxLibrariesBytes: number };
  readonly connections: {
    create(socket: ClientSocket): GatewaySession;
    receive(session: GatewaySession, chunk: Uint8Array): void;
    disconnect(session: GatewaySession): void;
  };
  readonly change: ChangeCluster;
}

type Place = Pick<GatewaySession, 'store' | 'storeId' | 'database' | 'levelFlags'>;

export interface ProcedureCall extends Pick<ProcedureCaller, 'request' | 'refusal' | 'writableKeys'> {
  readonly session: GatewaySession;
  readonly command: CommandRow;
  readonly scope: ProcedureScope;
}

export class Procedures {
  /** The commands in a selected store that have not finished. Between two steps, nothing else shows that they are in flight. */
  count = 0;
  /** Each ends a pause early. */
  private readonly paused = new Set<() => void>();
  private isStopping = false;

  constructor(private readonly parts: ProceduresParts) {}

  /** Call this while the session still has the consistency level of the request. */
  start(
    call: ProcedureCall,
    run: (procedure: Procedure) => Task<WriteReply>,
    finish: (write: WriteReply, hasWritten: boolean) => void,
  ): void {
    let hasWritten = false;
    if (call.scope === 'store') this.count++;
    startTask(settled(run(new Procedure(this.callerOf(call, () => (hasWritten = true))))), (result) => {
      if (call.scope === 'store') this.count--;
      const written = hasWritten ? (this.parts.routing()?.partitionCount ?? 0) : 0;
      for (let partition = 0; partition < written; partition++) call.session.noteWrite(partition);
      finish(result instanceof RespError ? (reply) => reply.error(result.message) : result, hasWritten);
    });
  }

  /** Returns a procedure that the gateway runs for itself. Its changes name no requester. */
  own(store: TableStore, command: CommandRow): Procedure {
    const { ports, connections, change } = this.parts;
    const unused = { unreadable: '', maxReplyBytes: 0, write: (): void => undefined, close: (): void => undefined };
    const session = connections.create(new PeerConversation(ports.timers, unused).socket());
    session.isObserver = true;
    const call = {
      session,
      command,
      scope: store,
      request: new RequestScanner(),
      refusal: () => undefined,
      writableKeys: () => [],
    };
    const caller = this.callerOf(call, () => undefined);
    return new Procedure({ ...caller, change: (...changes) => waitFor((done) => change(changes, done)) });
  }

  /** Commands in the selected store finish like any request in flight. The others end at their next step. */
  stop(): void {
    this.isStopping = true;
    for (const resume of this.paused) resume();
  }

  private callerOf({ session, command, scope, ...rights }: ProcedureCall, onWrite: () => void): ProcedureCaller {
    const { ports, nested, cursors, localTraces } = this.parts;
    // A cursor uses its caller after the session has moved on.
    const named = typeof scope === 'string' ? NO_STORE : { ...NO_STORE, store: scope.name, storeId: scope.id };
    const { store, storeId, database, levelFlags } = scope === 'store' ? session : named;
    const place = { store, storeId, database, levelFlags };
    const consistency = CONSISTENCY_LEVELS.find((level) => CONSISTENCY[level] === consistencyOf(levelFlags));
    const client = identityOfSteps(session, command.name);
    const endsAtStop = scope !== 'store';
    const trace = localTraces.current;
    const traced = <T>(start: (done: (value: T) => void) => void): Task<T> =>
      waitFor(trace === undefined ? start : localTraces.bind(trace, start));
    return {
      ...rights,
      session,
      user: session.user,
      protocol: session.protocol,
      database,
      consistency,
      cursors,
      store: () => this.storeOf(place),
      cancellation: () => {
        if (this.isStopping && endsAtStop) return STOPPING;
        return session.isClosed && scope !== 'process' ? CONNECTION_CLOSED : undefined;
      },
      hasEndedInput: () => session.pacing.hasEndedInput || session.isAbandoned,
      send: (words, writes, inDatabase = database) => {
        if (writes) onWrite();
        return traced((done) => nested.add(store, words, done, { storeId, database: inDatabase, consistency, client }));
      },
      ask: (words) => traced((done) => nested.add(DEFAULT_STORE_NAME, words, done, { isObserver: session.isObserver })),
      connect: () => this.connect(session, { ...place, actsFor: client }, trace),
      change: (...changes) => traced((done) => this.change(session, client(), changes, done)),
      changeIndex: (edit) =>
        traced((done) =>
          this.changeIndex(place, client(), { ...edit, isConfined: session.ownStore !== undefined }, done),
        ),
      forgetHistory: (pattern, atMs) =>
        traced((done) => this.forgetHistory(place, client(), { database, pattern, atMs }, done)),
      warn: (message) => ports.logger.log('WARN', 'GATEWAY', message),
      monotonicMs: () => ports.clock.monotonicMs(),
      pause: (delayMs) =>
        waitFor((done) => {
          if (endsAtStop) this.pause(delayMs, localTraces.keep(done));
          else ports.timers.after(delayMs, localTraces.keep(done));
        }),
    };
  }

  private change(
    session: GatewaySession,
    requester: Requester,
    changes: readonly ClusterChange[],
    done: (outcome: ChangeOutcome) => void,
  ): void {
    session.awaitsChange = true;
    const onOutcome = (outcome: ChangeOutcome): void => {
      session.awaitsChange = false;
      const isShown = outcome.ok || session.permissions?.allowsAllStores !== false;
      done(isShown ? outcome : { ...outcome, reason: withoutStoreList(outcome.reason) });
    };
    this.parts.change(changes, onOutcome, requester);
  }

  private pause(delayMs: number, done: () => void): void {
    const resume = (): void => {
      this.paused.delete(resume);
      timer.cancel();
      done();
    };
    const timer = this.parts.ports.timers.after(this.isStopping ? 0 : delayMs, resume);
    this.paused.add(resume);
  }

  private connect(client: GatewaySession, state: Partial<GatewaySession>, trace: LocalTrace | undefined): Conversation {
    const { ports, connections, routing } = this.parts;
    const conversation = new PeerConversation(ports.timers, {
      unreadable: 'IOERR the command was interrupted, and may be partly done',
      maxReplyBytes: Infinity,
      write: (command) => {
        socket.caller = trace?.nextCommand() ?? UNTRACED_STEP;
        connections.receive(session, command);
      },
      close: () => {
        connections.disconnect(session);
        const written = session.written?.all().get(session.storeId);
        routing()?.primaryOf.forEach((_, partition) => written?.has(partition) && client.noteWrite(partition));
      },
    });
    const socket: CallerSocket = conversation.socket();
    const session = Object.assign(connections.create(socket), state, { authenticated: true, readsPrimary: true });
    return conversation;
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
    const requester = identityOf(session);
    const onReply: ReplySink['onReply'] = (position, buffer, offset, length) => {
      const finish = (reply: Uint8Array): void => sink.onReply(position, reply, 0, reply.length);
      if (buffer[offset] === MINUS) return finish(buffer.subarray(offset, offset + length));
      const dropIndexes = (): void =>
        this.changeIndex(session, requester, { action: 'drop-all', name: '', words: [] }, (outcome) => {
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
    this.parts.change([{ type: 'ForgetHistory', storeId, marker, maxBytes: scripts.maxLibrariesBytes }], onOutcome, {
      user,
      address,
    });
  }

  private changeIndex(
    { storeId }: Place,
    requester: Requester,
    edit: IndexEdit & { readonly isConfined?: boolean },
    onOutcome: (outcome: ChangeOutcome) => void,
  ): void {
    this.parts.change(
      [{ type: 'ChangeIndex', storeId, maxBytes: this.parts.scripts.maxLibrariesBytes, ...edit }],
      onOutcome,
      requester,
    );
  }
}
