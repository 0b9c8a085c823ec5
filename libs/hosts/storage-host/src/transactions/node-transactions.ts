/** The entry point of transactions on a storage node: it handles their requests, and reports the locks that have ended. */
import type { CommandTable } from '#libs/commands';
import type { EventBatch } from '#libs/data/events';
import { assertNever, DecodeError } from '#libs/foundation/kernel';
import type { AnnouncedSubscribers } from '#libs/hosts/cluster-member';
import { ScriptRunner } from '#libs/hosts/script-host';
import type { ReplyWriter, RequestScanner } from '#libs/protocol/resp';
import { type ReceivedItem, type Subjects, type TransactionRequest, writeTransactionStatus } from '#libs/protocol/wire';
import type { TransactionOptions } from '../context/options.js';
import type { StoragePorts } from '../context/storage-ports.js';
import type { StorageKeyspace } from '../keyspace/keyspace.js';
import type { NodeStores } from '../node/node-stores.js';
import type { Durability } from '../persistence/durability.js';
import { lockName } from '../stores/key-name.js';
import { AbandonedTransactions } from './abandoned-transactions.js';
import { CommitProtocol, syncNeedOf } from './commit-protocol.js';
import { DraftApplier } from './draft-applier.js';
import { type Interruption, withError } from './interruption.js';
import { ItemRunner } from './item-runner.js';
import type { MessageRelay } from './message-relay.js';
import type { PartitionOwnership } from '../context/partition-ownership.js';
import { CallAdmission, type CallAdmissionParts } from './call-admission.js';
import { TransactionSteps } from './transaction-steps.js';
import type { TransactionExecution } from './transaction-execution.js';
import { TicketedReplies } from './ticketed-replies.js';
import { WatchedKeys } from './watched-keys.js';
import { Workspace } from './workspace.js';

const NO_NAMES: readonly string[] = [];

export interface NodeTransactionsParts {
  readonly ports: StoragePorts;
  readonly options: TransactionOptions;
  readonly isStandalone: boolean;
  readonly subjects: Subjects;
  readonly commands: CommandTable;
  readonly scanner: RequestScanner;
  readonly events: EventBatch;
  readonly stores: NodeStores;
  readonly table: { readonly ownership: PartitionOwnership };
  readonly keyspace: StorageKeyspace;
  readonly reply: ReplyWriter;
  readonly durability: Durability;
  readonly waiting: CallAdmissionParts['waiting'];
  readonly subscribers: AnnouncedSubscribers;
  readonly relay: MessageRelay;
}

export class NodeTransactions {
  readonly watches: WatchedKeys;
  readonly admission: CallAdmission;
  readonly workspace: Workspace;
  readonly replies: TicketedReplies;
  readonly relay: MessageRelay;
  private readonly steps: TransactionSteps;
  private readonly protocol: CommitProtocol;
  private readonly abandoned: AbandonedTransactions;

  constructor(private readonly parts: NodeTransactionsParts) {
    const { ports, options, commands, events, stores } = parts;
    const { clock, logger } = ports;
    const workspace = new Workspace(parts);
    this.workspace = workspace;
    this.relay = parts.relay;
    const drafts = new DraftApplier(events, stores.pressured);
    this.replies = new TicketedReplies(parts);
    const shared = { ...parts, clock, logger, workspace, drafts, replies: this.replies };
    const admission = new CallAdmission(shared);
    this.admission = admission;
    const scripts = new ScriptRunner({
      scripts: ports.scripts,
      work: ports.longWork,
      gateway: ports.gatewayAnswers,
      table: () => parts.table.ownership.applied,
      commands,
      logger,
      receivers: (kind, channel, { gatewayId = '' }) =>
        parts.subscribers.seenFrom(gatewayId).receivers(kind, channel, 0, channel.length),
    });
    const featureLevel = (): number => parts.table.ownership.applied?.featureLevel ?? 0;
    const items = new ItemRunner({ ...shared, admission, scripts, featureLevel });
    this.watches = new WatchedKeys(events, options.maxWatchedKeys);
    this.steps = new TransactionSteps({ ...shared, admission, items, watches: this.watches });
    this.protocol = new CommitProtocol({ ...shared, steps: this.steps });
    this.abandoned = new AbandonedTransactions({ ...parts, bus: ports.data, lockTimeoutMs: options.lockTimeoutMs });
  }

  /** Writes the request's reply, or returns why it has changed nothing. Throws DecodeError. */
  handle(call: TransactionExecution, request: TransactionRequest<ReceivedItem>): Interruption | undefined {
    const { reply } = this.parts;
    const ticket = request.kind === 'execute' || request.kind === 'commit' ? request.ticket : undefined;
    const recalled = ticket === undefined || this.replies.recall(call, ticket);
    if (recalled === false) return withError('TIMEOUT');
    call.syncNeed = syncNeedOf(request);
    if (recalled !== true) return void reply.bytes(recalled);
    const replyAt = reply.length;
    const interruption =
      call.partitions === undefined ? this.dispatch(call, request) : this.dispatchEach(call, call.partitions, request);
    if (interruption !== undefined && interruption.kind !== 'status') call.syncNeed = 'none';
    if (interruption !== undefined) reply.truncate(replyAt);
    else if (reply.length === replyAt) writeTransactionStatus(reply, 'done');
    return interruption;
  }

  /** Returns the names of the keys that have been unlocked while operations wait for them. */
  takeUnlocked(): readonly string[] {
    let names = NO_NAMES;
    for (const { transactions, definition } of this.parts.stores.byId.values()) {
      const keys = transactions.takeUnlocked();
      if (keys.length > 0) names = names.concat(keys.map((key) => lockName(definition.id, key)));
    }
    return names;
  }

  /**
   * Discards the drafts of earlier epochs, and ends what gateways have abandoned.
   *
   * Also retries the operations that wait for locks, which rejects those whose route has changed. Until they are answered,
   * their gateway holds all requests for the partition, including the one that would end the lock.
   */
  tick(nowMs: number, extensionMs: number): void {
    for (const { transactions } of this.parts.stores.byId.values()) transactions.wakeAll();
    this.watches.expire(nowMs);
    this.relay.tick(nowMs, extensionMs);
    this.abandoned.tick(this.parts.keyspace.scope.ownership, nowMs, extensionMs);
  }

  private dispatchEach(
    call: TransactionExecution,
    partitions: readonly number[],
    request: TransactionRequest<ReceivedItem>,
  ): Interruption | undefined {
    const { reply } = this.parts;
    const replyAt = reply.length;
    if (request.kind !== 'release' && request.kind !== 'prepare' && request.kind !== 'resolve')
      throw new DecodeError('this transaction request must have one partition');
    for (const partition of partitions) {
      call.partition = partition;
      reply.length = replyAt;
      const interruption = this.dispatch(call, request);
      if (interruption !== undefined) return interruption;
    }
    return undefined;
  }

  private dispatch(call: TransactionExecution, request: TransactionRequest<ReceivedItem>): Interruption | undefined {
    const { steps, protocol } = this;
    switch (request.kind) {
      case 'execute':
        return steps.execute(call, request);
      case 'run':
        return steps.run(call, request);
      case 'release':
        return protocol.release(call, request);
      case 'prepare':
        return protocol.prepare(call, request, request.home);
      case 'commit':
        return protocol.commit(call, request);
      case 'resolve':
        return protocol.resolve(call, request.id, request.isCommitted);
      case 'outcome':
        return protocol.outcome(call, request.id);
      case 'forget':
        return protocol.forget(call, request.id);
      case 'watch':
        return steps.watch(call, request.database, request.keys);
      case 'unwatch':
        steps.endWatches(call.store, request.items);
        return undefined;
      default:
        return assertNever(request);
    }
  }
}
