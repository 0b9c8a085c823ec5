/**
 * The requests of transactions. Each is an ordinary operation on one partition: the internal command HC.TX without
 * arguments, followed by a kind u8 and that kind's fields. A byte string is a length u32 and the bytes.
 *
 * | kind | fields | action |
 * |---|---|---|
 * | execute | flags u8, items | Runs the items and commits them, in one turn. |
 * | run | id, start time u64, step u32, flags u8, kept commands u32 and time u64 if flagged, items | Locks the items' keys and runs the items on a draft. |
 * | release | id, step u32 | Confirms that the draft still exists, and discards it. |
 * | prepare | id, step u32, home u16 | Logs the draft. From then on, only `resolve` ends it. |
 * | commit | id, step u32, count u16, participants u16 each | Applies the draft, and logs the decision if there are participants. |
 * | resolve | id, decision u8 | Applies (1) or discards (0) a prepared draft. Discards one that is not prepared. With 2, it applies the draft, and its reply may wait for a later sync. |
 * | outcome | id | Reports the home's decision. Without one, discards the draft, so that there never is one. |
 * | forget | id | Removes the decision. |
 * | watch | database u8, count u32, keys | Registers the keys and returns a token for each. |
 * | unwatch | items | Ends the registrations of the `watch` items. |
 *
 * The operation of a `release`, `prepare` or `resolve` may have several partitions. The request then
 * applies to each in turn, up to the first that fails, whose reply it gets.
 * transaction-items.ts has the format of items.
 * `prepare` and `commit` add the number of drafts with change ids u16, if there are any. If the top bit of their kind is set,
 * they add a count u16 and that number for each change.
 * A byte string of PUBLISH and SPUBLISH commands may follow the items of `execute`, marked by a flag, or the
 * participants of `commit`, marked by bit 6 of the kind.
 * `execute` and `commit` may end with a ticket; see ticket.ts.
 * See docs/internals/transactions.md.
 */
import { assertNever, ByteReader, type ByteWriter, DecodeError, latin1Bytes } from '#libs/foundation/kernel';
import { readTicket, type Ticket, TICKET_BYTES, writeTicket } from './ticket.js';
import {
  readItems,
  readString,
  readStrings,
  readText,
  type ReceivedItem,
  type TransactionItem,
  writeItems,
  writeString,
  writeStrings,
  writeText,
} from './transaction-items.js';

/** The RESP command that precedes every request. */
export const TRANSACTION_COMMAND: Uint8Array = latin1Bytes('*1\r\n$5\r\nHC.TX\r\n');

/** A step of a transaction that spans partitions. */
export interface DraftStep {
  /** Identifies one attempt of the transaction in the whole cluster. Latin-1 text of at most 255 characters. */
  readonly id: string;
  /** The number of `run` requests that have succeeded on this partition. A draft with another count has been lost. */
  readonly step: number;
  /** In `prepare` and `commit`: how many drafts have change ids, by {@link CommandItem.change}. The default change is 0. */
  readonly signedParts?: readonly number[] | undefined;
}

export interface ExecuteRequest<Item = TransactionItem> {
  readonly ticket?: Ticket | undefined;
  readonly kind: 'execute';
  /** The items may use every partition. Only a standalone gateway sets this. */
  readonly spansAll: boolean;
  /** An item that replies with an error undoes the transaction. Only a standalone gateway sets this. */
  readonly abortsOnError?: true | undefined;
  /** PUBLISH and SPUBLISH commands, which the node relays after those of the scripts. */
  readonly messages?: Uint8Array | undefined;
  readonly items: readonly Item[];
}

export interface RunRequest<Item = TransactionItem> extends DraftStep {
  readonly kind: 'run';
  /** The start of the transaction's first attempt, in whole Unix milliseconds. The older transaction may wait for a lock. */
  readonly startedAtMs: number;
  /** The transaction has no locks and no other request in flight, so it may wait for any lock. */
  readonly holdsNoLocks: boolean;
  /** The transaction has only plain reads, so its locks delay no plain read. */
  readonly onlyReads?: boolean | undefined;
  /**
   * Of the draft's last successful `run` with commands, only this many commands stay in effect. The others keep their
   * locks. This applies even if the request then fails, and repeating it changes nothing.
   */
  readonly keptCommands?: number | undefined;
  /** Asks for `StepTimes`. Unless it is 0, a new draft runs its commands at this Unix time instead of the node's. */
  readonly timeMs?: number | undefined;
  readonly items: readonly Item[];
}

export interface CommitRequest extends DraftStep {
  readonly kind: 'commit';
  readonly participants: readonly number[];
  /** PUBLISH and SPUBLISH commands, which the node relays. */
  readonly messages?: Uint8Array | undefined;
  readonly ticket?: Ticket | undefined;
}

export type TransactionRequest<Item = TransactionItem> =
  | ExecuteRequest<Item>
  | RunRequest<Item>
  | (DraftStep & { readonly kind: 'release' })
  | (DraftStep & { readonly kind: 'prepare'; readonly home: number })
  | CommitRequest
  | {
      readonly kind: 'resolve';
      readonly id: string;
      readonly isCommitted: boolean;
      readonly syncsLater?: true | undefined;
    }
  | { readonly kind: 'outcome'; readonly id: string }
  | { readonly kind: 'forget'; readonly id: string }
  | { readonly kind: 'watch'; readonly database: number; readonly keys: readonly Uint8Array[] }
  | { readonly kind: 'unwatch'; readonly items: readonly Item[] };

/** Any request but `execute`, which execute-requests.ts writes and reads. */
export type StepRequest<Item = TransactionItem> = Exclude<TransactionRequest<Item>, { readonly kind: 'execute' }>;

/** The position of a name is its code. */
const REQUEST_KINDS = [
  'execute',
  'run',
  'release',
  'prepare',
  'commit',
  'resolve',
  'outcome',
  'forget',
  'watch',
  'unwatch',
] as const satisfies readonly TransactionRequest['kind'][];
export const EXECUTE_CODE = REQUEST_KINDS.indexOf('execute');
const RUN_FLAGS = { holdsNoLocks: 1, rewinds: 2, onlyReads: 4, timed: 8 } as const;
const SHARED_COMMIT = 0x80;
const PUBLISHING_COMMIT = 0x40;

/** Appends the bytes of an operation, including {@link TRANSACTION_COMMAND}. */
export function writeTransactionRequest(out: ByteWriter, request: StepRequest): void {
  out.bytes(TRANSACTION_COMMAND);
  const publishing = request.kind === 'commit' && request.messages !== undefined ? PUBLISHING_COMMIT : 0;
  out.u8(
    REQUEST_KINDS.indexOf(request.kind) | publishing | ('step' in request && isShared(request) ? SHARED_COMMIT : 0),
  );
  if ('id' in request) writeText(out, request.id);
  switch (request.kind) {
    case 'run':
      out.u53(request.startedAtMs);
      out.u32(request.step);
      out.u8(
        (request.holdsNoLocks ? RUN_FLAGS.holdsNoLocks : 0) |
          (request.onlyReads === true ? RUN_FLAGS.onlyReads : 0) |
          (request.timeMs === undefined ? 0 : RUN_FLAGS.timed) |
          (request.keptCommands === undefined ? 0 : RUN_FLAGS.rewinds),
      );
      if (request.keptCommands !== undefined) out.u32(request.keptCommands);
      if (request.timeMs !== undefined) out.u53(request.timeMs);
      return writeItems(out, request.items);
    case 'release':
      return out.u32(request.step);
    case 'prepare':
      out.u32(request.step);
      out.u16(request.home);
      return writeSignedParts(out, request);
    case 'commit':
      out.u32(request.step);
      writePartitions(out, request.participants);
      if (request.messages !== undefined) writeString(out, request.messages);
      writeSignedParts(out, request);
      return writeAnyTicket(out, request.ticket);
    case 'resolve':
      return out.u8(request.isCommitted ? (request.syncsLater ? 2 : 1) : 0);
    case 'outcome':
    case 'forget':
      return;
    case 'watch':
      out.u8(request.database);
      return writeStrings(out, request.keys);
    case 'unwatch':
      return writeItems(out, request.items);
    default:
      return assertNever(request);
  }
}

/** Parses what follows {@link TRANSACTION_COMMAND}. The result refers to `buffer`. Throws DecodeError. */
export function readTransactionRequest(buffer: Uint8Array, offset: number, length: number): StepRequest<ReceivedItem> {
  const reader = new ByteReader(buffer, offset, length);
  const request = readRequest(reader);
  if (reader.remaining > 0) throw new DecodeError('bytes after a transaction request');
  return request;
}

function readRequest(reader: ByteReader): StepRequest<ReceivedItem> {
  const code = reader.u8();
  const kind: TransactionRequest['kind'] | undefined = REQUEST_KINDS[code & ~(SHARED_COMMIT | PUBLISHING_COMMIT)];
  switch (kind) {
    case 'run': {
      const id = readText(reader);
      const startedAtMs = reader.u53();
      const step = reader.u32();
      const flags = reader.u8();
      const keptCommands = (flags & RUN_FLAGS.rewinds) === 0 ? undefined : reader.u32();
      return {
        kind,
        id,
        startedAtMs,
        step,
        holdsNoLocks: (flags & RUN_FLAGS.holdsNoLocks) !== 0,
        onlyReads: (flags & RUN_FLAGS.onlyReads) !== 0 || undefined,
        keptCommands,
        timeMs: (flags & RUN_FLAGS.timed) === 0 ? undefined : reader.u53(),
        items: readItems(reader),
      };
    }
    case 'release':
      return { kind, id: readText(reader), step: reader.u32() };
    case 'prepare':
      return {
        kind,
        id: readText(reader),
        step: reader.u32(),
        home: reader.u16(),
        signedParts: readSignedParts(reader, code),
      };
    case 'commit':
      return {
        kind,
        id: readText(reader),
        step: reader.u32(),
        participants: readPartitions(reader),
        messages: (code & PUBLISHING_COMMIT) === 0 ? undefined : readString(reader),
        signedParts: readSignedParts(reader, code),
        ticket: readAnyTicket(reader),
      };
    case 'resolve': {
      const id = readText(reader);
      const decision = reader.u8();
      return decision === 2
        ? { kind, id, isCommitted: true, syncsLater: true }
        : { kind, id, isCommitted: decision === 1 };
    }
    case 'outcome':
    case 'forget':
      return { kind, id: readText(reader) };
    case 'watch':
      return { kind, database: reader.u8(), keys: readStrings(reader) };
    case 'unwatch':
      return { kind, items: readItems(reader) };
    default:
      kind satisfies 'execute' | undefined;
      throw new DecodeError('transaction request of an unknown kind');
  }
}

function isShared({ signedParts }: DraftStep): boolean {
  return signedParts !== undefined && signedParts.length > 1;
}

function writeSignedParts(out: ByteWriter, step: DraftStep): void {
  const { signedParts } = step;
  if (signedParts === undefined) return;
  if (isShared(step)) out.u16(signedParts.length);
  for (const count of signedParts) out.u16(count);
}

function readSignedParts(reader: ByteReader, code: number): number[] | undefined {
  if ((code & SHARED_COMMIT) !== 0) return Array.from({ length: reader.u16() }, () => reader.u16());
  return reader.remaining % TICKET_BYTES === 2 ? [reader.u16()] : undefined;
}

function writeAnyTicket(out: ByteWriter, ticket: Ticket | undefined): void {
  if (ticket !== undefined) writeTicket(out, ticket);
}

function readAnyTicket(reader: ByteReader): Ticket | undefined {
  if (reader.remaining === 0) return undefined;
  const { buffer, byteOffset } = reader.buffer;
  return readTicket(new DataView(buffer, byteOffset), reader.skip(TICKET_BYTES));
}

export function writePartitions(out: ByteWriter, partitions: readonly number[]): void {
  out.u16(partitions.length);
  for (const partition of partitions) out.u16(partition);
}

export function readPartitions(reader: ByteReader): number[] {
  return Array.from({ length: reader.u16() }, () => reader.u16());
}
