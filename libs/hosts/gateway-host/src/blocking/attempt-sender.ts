/** Sends the attempts of blocked commands as operations, with the store, database and level of the client's request. */
import { type CommandTable, type Request, type StorageCommand } from '#libs/commands';
import { assert } from '#libs/foundation/kernel';
import { RequestScanner } from '#libs/protocol/resp';
import { type Attempt, encodeAttempt, type Introduction } from '#libs/protocol/wire';
import type { NearFilters } from '../near-filter/near-filters.js';
import type { OperationRouter } from '../routing/operation-router.js';
import { KEY_TOO_LONG } from '../sessions/footprint.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { ReplySink } from '../sessions/reply-sink.js';
import { RequestKeys } from '../sessions/request-keys.js';

/** The operation fields of the client's request. */
export type RequestFields = Pick<OperationRouter['fields'], 'flags' | 'database' | 'storeId' | 'trace'> & {
  readonly author: Introduction | undefined;
};

export interface AttemptSenderParts {
  readonly commands: CommandTable;
  readonly router: OperationRouter;
  readonly near: NearFilters;
}

export interface OutgoingAttempt {
  readonly bytes: Uint8Array;
  readonly attempt: Attempt;
  readonly fields: RequestFields;
  /** Undefined once the client has its reply. */
  readonly session: GatewaySession | undefined;
  readonly sink: ReplySink;
  readonly nowMs: number;
}

const SCANNER = new RequestScanner();
const KEYS = new RequestKeys();

/** Parses a command that the gateway has encoded itself. The result is valid until the next call. */
export function requestOf(bytes: Uint8Array): Request {
  SCANNER.scan(bytes, 0, bytes.length);
  return SCANNER;
}

export class AttemptSender {
  constructor(private readonly parts: AttemptSenderParts) {}

  /** Returns the distinct partitions of a request's keys, or an error text if a key is too long. */
  partitionsOf(storeId: number, command: StorageCommand, bytes: Uint8Array): number[] | string {
    const { routing } = this.parts.router;
    assert(routing !== undefined, 'a command blocks only with a cluster table');
    const { hasLongKey, partitions, count } = KEYS.find(routing, storeId, command, requestOf(bytes));
    return hasLongKey ? KEY_TOO_LONG : [...new Set(partitions.subarray(0, count))];
  }

  /** Returns false if the attempt must wait, because the router is full or it would overtake a deferred operation. */
  send({ bytes, attempt, fields, session, sink, nowMs }: OutgoingAttempt, partitions: readonly number[]): boolean {
    const { router, near, commands } = this.parts;
    // A standalone server holds other operations until its waiters are served, so their bytes must not delay an attempt.
    const isFull = router.options.mode === 'standalone' ? !router.hasCapacity(1) : router.isSaturated;
    if (isFull || session?.flow.isDeferring === true) return false;
    if (partitions.length > 1 && partitions.some((partition) => router.routes.isHeld(partition))) return false;
    const command = commands.lookup(requestOf(bytes))!;
    // Renewals would add to the request's trace without bound.
    const trace = attempt.mode === 'first' || attempt.mode === 'probe' ? fields.trace : undefined;
    router.prepare(command.id, fields.flags, fields.storeId, fields.database, session?.flow);
    router.setCommand(encodeAttempt(bytes, attempt));
    router.setCaller(trace, undefined, fields.author && router.authors.keep(fields.author));
    if (attempt.mode !== 'renew' && attempt.mode !== 'probe' && command.flags.includes('denyoom'))
      near.noteAny(fields.storeId, partitions);
    if (session !== undefined && command.flags.includes('write')) {
      if (session.reads !== undefined) router.reads.beforeWrite(session);
      for (const partition of partitions) session.noteWrite(partition);
    }
    router.sendMulti(sink, 0, partitions, nowMs);
    return true;
  }
}
