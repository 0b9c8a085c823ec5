/** Keeps the queued commands and watched keys of a gateway's clients, within their bounds. */
import {
  argumentBytes,
  type Command,
  isScriptCall,
  ONE_LEVEL,
  ONE_STORE,
  queueRefusal,
  type Request,
} from '#libs/commands';
import { limitingStore, STORE_SHARE } from '#libs/control/cluster';
import { BOUNDS, errorText, latin1Text } from '#libs/foundation/kernel';
import { ReplyReader, type RequestScanner } from '#libs/protocol/resp';
import { CONSISTENCY, consistencyFlags, type TransactionReply, type WatchItem } from '#libs/protocol/wire';
import type { OperationRouter } from '../../routing/operation-router.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { OutputBudget } from '../../sessions/output-budget.js';
import { ENTRY_BYTES, SessionTransaction, SessionWatches } from '../../sessions/session-transaction.js';
import { KEY_TOO_LONG } from '../../sessions/footprint.js';
import type { LocalTraces } from '../../tracing/local-traces.js';
import type { Submitter } from './submitter.js';
import { type TransactionFields, TransactionSender } from '../requests/transaction-sender.js';

const TOO_MANY_COMMANDS = 'ERR the transaction exceeds transactions.max_queued_commands; nothing was changed';
const TOO_MANY_KEYS = 'ERR the watched keys exceed transactions.max_watched_keys or transactions.max_bytes';
const GATEWAY_FULL = 'OOM the gateway has no memory for more queued commands or watched keys';
const SHARE_FULL = "OOM the store's queued commands and watched keys have used its share of the gateway's memory";
const TRACKING_FIRST = 'ERR CLIENT TRACKING and CLIENT CACHING apply only after EXEC: send them before MULTI';
const TRACKING_COMMANDS = new Set(['client|tracking', 'client|caching']);
const MAX_SPARE_QUEUES = 512;
/** The output budget is told at once only of changes to a transaction of this size. It counts the others when it sends replies. */
const MIN_REPORTED_BYTES = 4_096;
/** A registration is in the primary's memory only, so there is nothing to wait for. */
const WATCH_LEVEL = consistencyFlags(CONSISTENCY.one);

/** Called once, possibly synchronously. `error` is the text of the first error. */
export type OnWatched = (error: string | undefined) => void;

export class ClientTransactions {
  private readonly sender: TransactionSender;
  /** The memory of all clients' queues and watches. */
  private heldBytes = 0;
  /** By store id, which has 16 bits: the part of it that confined users have. */
  private readonly shares = new Map<number, { heldBytes: number }>();
  private readonly spareQueues: SessionTransaction[] = [];

  constructor(
    private readonly router: OperationRouter,
    private readonly submitter: Pick<Submitter, 'refusal'>,
    private readonly budget: OutputBudget,
    private readonly localTraces: LocalTraces,
  ) {
    this.sender = new TransactionSender(router);
  }

  begin(session: GatewaySession): void {
    session.transaction = this.spareQueues.pop() ?? new SessionTransaction();
    session.transaction.begin(session, this.router.routing);
  }

  /** Call this when nothing refers to the transaction's commands any more. */
  recycle(queue: SessionTransaction): void {
    if (queue.isReusable && this.spareQueues.length < MAX_SPARE_QUEUES) this.spareQueues.push(queue);
  }

  /** Queues a copy of the request, or returns the reason why it is refused. */
  queue(session: GatewaySession, command: Command, request: RequestScanner): string | undefined {
    const transaction = session.transaction as SessionTransaction;
    const refusal = queueRefusal(command, request, session) ?? contextRefusal(session, transaction, command);
    if (refusal !== undefined || transaction.isAborted) return refusal;
    const stores = this.router.routing?.table.stores ?? [];
    return transaction.searches.admit(command, request, stores, session.storeId) ?? this.add(session, command, request);
  }

  /** As {@link queue}, for a command that the rules of transactions allow. It checks only the limits. */
  add(session: GatewaySession, command: Command, request: RequestScanner): string | undefined {
    const transaction = session.transaction as SessionTransaction;
    const { commandLength } = request;
    const { maxQueuedCommands, maxBytes } = this.router.options.transactions;
    if (transaction.count >= maxQueuedCommands) return TOO_MANY_COMMANDS;
    if (transaction.bytesLike(command) + commandLength > maxBytes) return errorText('TRANSACTION_TOO_LARGE');
    const refusal = this.capacityRefusal(session, commandLength + ENTRY_BYTES, true);
    if (refusal !== undefined) return refusal;
    transaction.add(session, command, request);
    transaction.changesTracking ||= command.route === 'gateway' && TRACKING_COMMANDS.has(command.name);
    this.recount(session, commandLength + ENTRY_BYTES);
    return undefined;
  }

  /** Makes EXEC fail, and frees the queue. */
  abort(session: GatewaySession, transaction: SessionTransaction): void {
    const { heldBytes } = transaction;
    transaction.abort();
    this.recount(session, -heldBytes);
  }

  /** Removes the queue and the watches from the session. The caller must end the watches. */
  detach(session: GatewaySession): void {
    const { transactionBytes } = session;
    session.transaction = session.watches = undefined;
    this.recount(session, -transactionBytes);
    session.transactionShare = undefined;
  }

  /** Drops the queue, if there is one, and ends the watches. */
  discard(session: GatewaySession): void {
    const { watches } = session;
    this.detach(session);
    if (watches !== undefined) this.endWatches(watches);
  }

  /** Adds the keys of a WATCH to the session, and sends the new ones to their primaries. */
  watch(session: GatewaySession, request: Request, onWatched: OnWatched): void {
    const watches = (session.watches ??= new SessionWatches(session.storeId));
    const { refusal } = this.submitter;
    if (refusal !== undefined) {
      watches.isLost = true;
      return onWatched(refusal);
    }
    const groups = this.addKeys(session, watches, request);
    this.budget.update(session);
    if (typeof groups === 'string') {
      watches.refusal ??= groups;
      return onWatched(groups);
    }
    if (groups.size === 0) return onWatched(undefined);
    this.register(session, watches, groups, onWatched);
  }

  /** Ends registrations, once all their tokens have arrived. If that fails, the primaries drop them in time. */
  endWatches(watches: SessionWatches): void {
    if (watches.pending > 0) {
      watches.onSettled = () => this.endWatches(watches);
      return;
    }
    const fields: TransactionFields = { storeId: watches.storeId, levelFlags: WATCH_LEVEL };
    for (const [partition, items] of watches.items) {
      this.sender.send(fields, partition, { kind: 'unwatch', items }, () => undefined);
    }
  }

  /** Returns the keys that are not watched yet, by partition, or an error text. */
  private addKeys(
    session: GatewaySession,
    watches: SessionWatches,
    request: Request,
  ): Map<number, Uint8Array[]> | string {
    const { storeId, database } = session;
    if (storeId !== watches.storeId) return ONE_STORE;
    const { routing, options } = this.router;
    const { maxWatchedKeys, maxBytes } = options.transactions;
    const { buffer, offsets, lengths } = request;
    const groups = new Map<number, Uint8Array[]>();
    for (let i = 1; i < request.count; i++) {
      const length = lengths[i];
      if (length > BOUNDS.maxKeyBytes) return KEY_TOO_LONG;
      const name = `${database} ${latin1Text(buffer, offsets[i], length)}`;
      if (watches.names.has(name)) continue;
      if (watches.size >= maxWatchedKeys || watches.keyBytes + length > maxBytes) return TOO_MANY_KEYS;
      const addedBytes = 2 * (length + ENTRY_BYTES);
      const refusal = this.capacityRefusal(session, addedBytes, false);
      if (refusal !== undefined) return refusal;
      this.count(session, addedBytes);
      watches.names.add(name);
      watches.keyBytes += length;
      const partition = routing?.partitionOf(storeId, buffer, offsets[i], length) ?? 0;
      if (!groups.has(partition)) groups.set(partition, []);
      groups.get(partition)?.push(argumentBytes(request, i));
    }
    return groups;
  }

  private register(
    { storeId, database, flow }: GatewaySession,
    watches: SessionWatches,
    groups: ReadonlyMap<number, Uint8Array[]>,
    onWatched: OnWatched,
  ): void {
    const trace = this.localTraces.current?.nextOperations();
    const fields: TransactionFields = { storeId, levelFlags: WATCH_LEVEL, flow, trace };
    let left = groups.size;
    let error: string | undefined;
    watches.pending += left;
    for (const [partition, keys] of groups) {
      this.sender.send(fields, partition, { kind: 'watch', database, keys }, (reply) => {
        if (reply.status === 'done') {
          const items = watches.items.get(partition) ?? [];
          addItems(items, database, keys, reply);
          watches.items.set(partition, items);
        } else {
          watches.isLost = true;
          error ??= watchError(reply);
        }
        if (--left === 0) onWatched(error);
        if (--watches.pending === 0) watches.onSettled?.();
      });
    }
  }

  /**
   * All clients share one client's output limit. A client that is alone is limited by the settings only. A store's
   * confined users have a share of it, which only the queue of a client that is alone in its store may exceed.
   */
  private capacityRefusal(session: GatewaySession, addedBytes: number, isQueued: boolean): string | undefined {
    const { maxClientOutputBytes } = this.router.options;
    const share = session.transactionShare ?? this.joinShare(session);
    const isOverShare = share !== undefined && share.heldBytes + addedBytes > STORE_SHARE * maxClientOutputBytes;
    if (isOverShare && !(isQueued && share.heldBytes === session.transactionBytes)) return SHARE_FULL;
    const fits = this.heldBytes + addedBytes <= maxClientOutputBytes || this.heldBytes === session.transactionBytes;
    return fits ? undefined : GATEWAY_FULL;
  }

  private joinShare(session: GatewaySession): GatewaySession['transactionShare'] {
    if (limitingStore(session.ownStore, this.router.routing?.table) === undefined) return undefined;
    const share = this.shares.get(session.storeId) ?? { heldBytes: 0 };
    this.shares.set(session.storeId, share);
    share.heldBytes += session.transactionBytes;
    return (session.transactionShare = share);
  }

  private count({ transactionShare }: GatewaySession, addedBytes: number): void {
    this.heldBytes += addedBytes;
    if (transactionShare !== undefined) transactionShare.heldBytes += addedBytes;
  }

  private recount(session: GatewaySession, addedBytes: number): void {
    this.count(session, addedBytes);
    if (session.transactionBytes - Math.min(addedBytes, 0) >= MIN_REPORTED_BYTES) this.budget.update(session);
  }
}

/** Refuses a command that would not run as the client has asked. */
function contextRefusal(
  session: GatewaySession,
  transaction: SessionTransaction,
  command: Command,
): string | undefined {
  if (session.levelFlags !== transaction.levelFlags && session.levelFlags !== session.defaultLevelFlags)
    return ONE_LEVEL;
  const isStorage = command.route !== 'gateway' || isScriptCall(command);
  return isStorage && transaction.changesTracking ? TRACKING_FIRST : undefined;
}

/** The reply has one bulk string for each key. */
function addItems(
  items: WatchItem[],
  database: number,
  keys: readonly Uint8Array[],
  { replies }: TransactionReply,
): void {
  const reader = new ReplyReader();
  let at = 0;
  for (const key of keys) {
    reader.open(replies, at, replies.length);
    items.push({
      kind: 'watch',
      database,
      key,
      token: latin1Text(replies, reader.contentOffset, reader.contentLength),
    });
    at = reader.contentOffset + reader.contentLength + 2;
  }
}

function watchError({ status, replies }: TransactionReply): string {
  return status === 'error' ? latin1Text(replies, 1, replies.length - 3) : errorText('TRY_AGAIN');
}
