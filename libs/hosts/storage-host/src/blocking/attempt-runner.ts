/**
 * Runs one attempt of a blocking command on the primary. It checks for elements and registers the waiter in one step, and
 * keeps the reply of an attempt that changed the shard. See docs/internals/blocking.md.
 */
import { type BlockingForm, NO_EXPIRY, type Outcome, OTHER_TYPE, type StorageCommand } from '#libs/commands';
import { isUsed } from '#libs/control/cluster';
import { type EventBatch, isDroppedWrite, writeKeptReply } from '#libs/data/events';
import { BOUNDS, DecodeError, errorText, latin1Bytes } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { type Attempt, BLOCKED_REPLY, READY_REPLY } from '#libs/protocol/wire';
import type { StorageKeyspace } from '../keyspace/keyspace.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { WaiterHints } from './waiter-hints.js';

const MINUS = 0x2d;
const UNDERSCORE = 0x5f;
/**
 * Waiters are served one per round trip. Once a key has this many more elements than waiters, any client may take one,
 * so that a busy queue is not limited to that rate.
 */
const BACKLOG_ELEMENTS = 16;
const NOT_KEPT = latin1Bytes('-ERR the command was executed, but its reply was lost and was too large to keep\r\n');

export interface AttemptRunnerParts {
  readonly hints: WaiterHints;
  readonly keyspace: StorageKeyspace;
  readonly reply: ReplyWriter;
  readonly events: EventBatch;
}

export class AttemptRunner {
  constructor(private readonly parts: AttemptRunnerParts) {}

  /** The keyspace must be bound to the operation. `execute` runs the command's handler. Throws DecodeError. */
  run(attempt: Attempt, command: StorageCommand, execute: () => Outcome): Outcome {
    const { hints, keyspace, reply, events } = this.parts;
    const form = attempt.mode === 'undo' ? undefined : command.blocking;
    if (form === undefined && attempt.mode !== 'undo') throw new DecodeError('attempt of a command that cannot block');
    hints.onGatewayActive(attempt.incarnation);
    if (form !== undefined && attempt.mode === 'probe')
      return this.register(attempt, form, this.mayExecute(attempt, form));
    if (this.repeatReply(attempt, keyspace.scope.store, keyspace.scope.partitions[0])) return 'done';
    if (form !== undefined && !this.mayExecute(attempt, form)) return this.register(attempt, form);

    const { length: replyAt, zeroCopyBytes } = reply;
    const eventsAt = events.length;
    if (form?.undo !== undefined) this.writeExpiry(form);
    keyspace.scope.restoredExpiryMs = attempt.expiresAtMs ?? NO_EXPIRY;
    const outcome = execute();
    if (outcome !== 'done' || keyspace.awaitsMemory) return outcome;
    const { buffer } = reply;
    if (form !== undefined && (buffer[replyAt] === UNDERSCORE || buffer[replyAt + 1] === MINUS)) {
      reply.truncate(replyAt);
      return this.register(attempt, form);
    }
    hints.registry.cancel(attempt.incarnation, attempt.waiter);
    if (events.length === eventsAt || buffer[replyAt] === MINUS || !command.flags.includes('write')) return 'done';
    const fits = reply.zeroCopyBytes === zeroCopyBytes && reply.length - replyAt <= BOUNDS.maxKeptReplyBytes;
    this.keep(attempt, fits ? buffer.slice(replyAt, reply.length) : NOT_KEPT);
    return 'done';
  }

  /** Returns false if the attempt has not been executed before. */
  repeatReply({ incarnation, slot, number, waiter }: Attempt, store: StoreShards, partition: number): boolean {
    const { reply, hints } = this.parts;
    const kept = store.keptReplies.find({ partition, incarnation, slot });
    if (kept === undefined || kept.number < number || (kept.number === number && isDroppedWrite(kept))) return false;
    if (kept.number === number) reply.bytes(kept.reply);
    else reply.error('ERR the gateway has abandoned this attempt');
    hints.registry.cancel(incarnation, waiter);
    return true;
  }

  /**
   * A first attempt also runs if there is nothing to take, because it may fail or create a consumer. After a hint, the turn
   * at any key is enough, because waiters that prefer each other's keys must not wait for each other.
   */
  private mayExecute(attempt: Attempt, form: BlockingForm): boolean {
    if (attempt.mode === 'renew') return false;
    const { keyspace, hints } = this.parts;
    const { scope } = keyspace;
    const { request, nowMs } = scope;
    for (const keyIndex of form.awaitedKeys(request)) {
      const supply = form.supply({ request, keyspace, nowMs }, keyIndex);
      if (supply === OTHER_TYPE && attempt.mode !== 'take') return true;
      if (supply <= 0) continue;
      const line = hints.registry.lineAt(scope, form, keyIndex);
      if (line === undefined || line.key.isShared || supply >= line.size + BACKLOG_ELEMENTS) return true;
      if (hints.mayTake(line, hints.registry.find(attempt), supply)) return true;
      if (attempt.mode !== 'take') return false;
    }
    return attempt.mode === 'first';
  }

  /** Writes the expiry of the key from which the pop will take, because the key may be gone when the pop is undone. */
  private writeExpiry(form: BlockingForm): void {
    const { keyspace, reply } = this.parts;
    const { request, nowMs, ownership } = keyspace.scope;
    if (!isUsed('expiryOfPops', ownership.applied!.featureLevel)) return;
    for (const keyIndex of form.awaitedKeys(request)) {
      const supply = form.supply({ request, keyspace, nowMs }, keyIndex);
      if (supply === 0) continue;
      const expiresAtMs =
        supply === OTHER_TYPE ? NO_EXPIRY : keyspace.view(keyspace.lookupForWrite(keyIndex)).expiresAtMs;
      if (expiresAtMs !== NO_EXPIRY) reply.integer(expiresAtMs);
      return;
    }
  }

  private register(attempt: Attempt, form: BlockingForm, isReady = false): Outcome {
    const { keyspace, hints, reply } = this.parts;
    const { scope } = keyspace;
    const probe = { request: scope.request, keyspace, nowMs: scope.nowMs };
    const isNew = attempt.mode === 'first' || attempt.mode === 'probe';
    const pinned = (isNew && !isReady ? form.pinnedArguments?.(probe) : undefined) ?? [];
    const words = pinned.map((word) => latin1Bytes(word));
    if (!hints.registry.register(scope, form, attempt, words)) reply.error(errorText('NODE_BUSY'));
    else reply.bytes(latin1Bytes(`+${[isReady ? READY_REPLY : BLOCKED_REPLY, ...pinned].join(' ')}\r\n`));
    return 'done';
  }

  /** The record directly follows the command's events, so a replica that has the change also has the reply. */
  private keep({ incarnation, slot, number }: Attempt, reply: Uint8Array): void {
    const { keyspace, events } = this.parts;
    const { store, partitions, nowMs } = keyspace.scope;
    const kept = { partition: partitions[0], incarnation, slot, number, keptAtMs: Math.floor(nowMs), reply };
    store.keptReplies.add(kept, kept.reply);
    writeKeptReply(events, store.definition.id, store.nextSequence(kept.partition), kept, kept.reply);
    // The record changes no entry.
    events.count--;
  }
}
