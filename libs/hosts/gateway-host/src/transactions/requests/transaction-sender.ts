/** Sends transaction requests as ordinary operations, so that routing, fencing and deadlines apply to them. */
import { hcTx } from '#libs/commands';
import { isUsed } from '#libs/control/cluster';
import { ByteWriter, DecodeError, errorText, latin1Bytes, NO_BYTES } from '#libs/foundation/kernel';
import {
  type Introduction,
  readTransactionReply,
  type StepRequest,
  type Tracker,
  type TransactionReply,
  writeTransactionRequest,
} from '#libs/protocol/wire';
import { UNKNOWN_OUTCOME } from '../../in-flight/reply-tickets.js';
import { KeyGroups } from '../../routing/key-groups.js';
import type { OperationRouter } from '../../routing/operation-router.js';
import type { ClientFlow } from '../../sessions/client-flow.js';
import type { HeldTicket, ReplySink } from '../../sessions/reply-sink.js';
import { outcomeOf } from './outcomes.js';

/** The fields of the operations that carry a transaction's requests. */
export interface TransactionFields {
  readonly storeId: number;
  /** The consistency level, as `consistencyFlags` returns it. */
  readonly levelFlags: number;
  /** The encoded request context, if the request is followed. */
  readonly trace?: Uint8Array | undefined;
  /** Identifies a client that has enabled CLIENT TRACKING. */
  readonly tracker?: Tracker | undefined;
  /** The author of the changes that the request's commands make. */
  readonly author?: Introduction | undefined;
  /** Keeps the request in order with a client's deferred operations. A request that belongs to a draft has none. */
  readonly flow?: ClientFlow | undefined;
}

/** The reply's bytes are valid only during the call. */
export type OnTransactionReply = (reply: TransactionReply) => void;

/** Returns a reply with the status `error`. `text` has no `-` and no CRLF. */
export function errorReply(text: string): TransactionReply {
  return { status: 'error', hasChanges: false, replies: latin1Bytes(`-${text}\r\n`), afterCommit: NO_BYTES };
}

export class TransactionSender {
  private readonly writer = new ByteWriter();
  private readonly groups = new KeyGroups();

  constructor(private readonly router: OperationRouter) {}

  get nodesSync(): boolean {
    return isUsed('ownerSyncs', this.router.routing?.table.featureLevel ?? 0);
  }

  /** Divides partitions into those that can share a `release`, `prepare` or `resolve` now, because one node serves them. */
  groupsOf(partitions: readonly number[]): number[][] {
    const { router, groups } = this;
    const { routing } = router;
    if (routing === undefined) return partitions.map((each) => [each]);
    groups.clear();
    for (const partition of partitions) {
      if (router.mustWait(partition, true) || router.linkFor(partition) === undefined)
        groups.addToPartition(partition, partition);
      else groups.addToNode(routing.servingOf[partition], partition);
    }
    return groups.elements.slice(0, groups.count).map((group) => [...group]);
  }

  /**
   * `partitions` is one partition, or a result of {@link groupsOf}. Calls back exactly once, possibly before it returns. The request is copied at once. A full router gives BUSY. This
   * overwrites `router.fields`.
   */
  send(
    fields: TransactionFields,
    partitions: number | readonly number[],
    request: StepRequest,
    onReply: OnTransactionReply,
  ): void {
    const { router, writer } = this;
    const partition = typeof partitions === 'number' ? partitions : partitions[0];
    if (router.routing === undefined) return onReply(errorReply(errorText('CLUSTER_DOWN')));
    if (!router.hasCapacity(1)) return onReply(errorReply(errorText('BUSY')));
    const sink =
      request.kind === 'commit'
        ? this.commitSink(fields.storeId, partition, request.participants, onReply)
        : new DecodingSink(onReply, request.kind === 'watch');
    writer.reset();
    writeTransactionRequest(writer, request.kind === 'commit' ? { ...request, ticket: sink.ticket } : request);
    router.prepare(hcTx.id, fields.levelFlags, fields.storeId, 0, fields.flow);
    router.setCommand(writer.buffer, 0, writer.length);
    router.setCaller(fields.trace, fields.tracker, fields.author);
    if (typeof partitions === 'number') router.send(sink, 0, partition, router.clock.monotonicMs());
    else router.sendMulti(sink, 0, partitions, router.clock.monotonicMs());
  }

  /**
   * A repeated commit that finds neither its reply nor its draft has not taken effect. That is not certain with participants
   * in a store that can lose a committed decision, because recovery may have committed them.
   */
  private commitSink(
    storeId: number,
    partition: number,
    participants: readonly number[],
    onReply: OnTransactionReply,
  ): DecodingSink {
    const { router } = this;
    const ticket = router.repeats.takeTicket(undefined, partition, router.clock.monotonicMs());
    if (ticket === undefined) return new DecodingSink(onReply, false);
    const onDecoded: OnTransactionReply = (reply) => {
      const { isRepeated } = ticket;
      ticket.release();
      if (!isRepeated || outcomeOf(reply) !== 'aborted') return onReply(reply);
      const store = router.routing?.table.stores.find(({ id }) => id === storeId);
      const isCertain = participants.length === 0 || (store?.failover === 'safe' && store.replicas > 1);
      onReply(reply.status === 'lost' && isCertain ? reply : errorReply(UNKNOWN_OUTCOME));
    };
    return new DecodingSink(onDecoded, false, ticket);
  }
}

class DecodingSink implements ReplySink {
  constructor(
    private readonly onDecoded: OnTransactionReply,
    readonly isRead: boolean,
    readonly ticket?: HeldTicket,
  ) {}

  /** The other requests belong to an attempt, which must not keep its locks during a failover. */
  get failsFast(): boolean {
    return !this.isRead && this.ticket === undefined;
  }

  onReply(_position: number, buffer: Uint8Array, offset: number, length: number): void {
    this.onDecoded(decodeTransactionReply(buffer, offset, length));
  }
}

/** A malformed reply counts as a lost one, because the request may have been executed. */
export function decodeTransactionReply(buffer: Uint8Array, offset: number, length: number): TransactionReply {
  try {
    return readTransactionReply(buffer, offset, length);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return errorReply(errorText('TIMEOUT'));
  }
}
