/**
 * SYNC: streams one store to a client as an RDB file. The gateway reads the chunks of a cut, and pauses while the client is
 * behind. The protocol has no way to report an error inside the file, so a failed transfer closes the connection before the
 * end mark.
 */
import { CutReader, inParallel, type Procedure, RETRY_DELAY_MS, settled } from '#libs/commands';
import { latin1Bytes, startTask, type Task } from '#libs/foundation/kernel';
import {
  bulkOf,
  type Fetch,
  FetchError,
  fieldsOf,
  isTransient,
  listOf,
  needsMatchingFormat,
  RdbFileWriter,
  type RdbValue,
  textOf,
  type Words,
} from '#libs/protocol/rdb';
import { RespError, type RespValue } from '#libs/protocol/resp';
import type { GatewayBase } from '../context/gateway-base.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { WAITS } from '../sessions/schedule.js';
import type { PartitionSet } from '../sessions/partition-set.js';

const MAX_TRANSFERS = 2;
/** Confined users together leave a transfer to the operator. */
const MAX_CONFINED_TRANSFERS = MAX_TRANSFERS - 1;
/** No further keys are read while the client's socket holds more than this. */
const MAX_QUEUED_BYTES = 1024 * 1024;
/** A transfer fails if one step takes this long, because the client does not read or a partition is unavailable. */
const MAX_STEP_MS = 60_000;
const CLIENT_POLL_MS = 25;
const RENEW_MS = 5_000;
/** A chunk is requested this often without a delay, which usually outlasts the disk reads of a tiered store. */
const MAX_QUICK_POLLS = 1_000;
const END_MARK_CHARACTERS = 40;

export interface RdbTransfersParts extends GatewayBase {
  readonly connections: { close(session: GatewaySession): void };
  /** The partitions that a cluster port advertises. */
  readonly scope: () => PartitionSet | undefined;
}

export class RdbTransfers {
  private count = 0;
  private confinedCount = 0;

  constructor(private readonly parts: RdbTransfersParts) {}

  /** Returns the first line of the reply. The file follows once the client's earlier commands have been answered. */
  begin(procedure: Procedure, session: GatewaySession): Uint8Array {
    const isConfined = session.permissions?.allowsAllStores === false;
    if (this.count >= MAX_TRANSFERS || (isConfined && this.confinedCount >= MAX_CONFINED_TRANSFERS))
      throw new RespError('BUSY this gateway is sending too many RDB files');
    const { rng, logger, connections } = this.parts;
    const mark = Array.from({ length: END_MARK_CHARACTERS }, () => (rng.nextU32() & 15).toString(16)).join('');
    this.count++;
    if (isConfined) this.confinedCount++;
    // The transfer ends by closing the connection, so the client is never unblocked.
    session.schedule.hold(WAITS.release);
    startTask(new Transfer(this.parts, procedure, session, mark).run(), (reason) => {
      this.count--;
      if (isConfined) this.confinedCount--;
      if (reason === undefined) return session.closeAfterReplies();
      const details = { remoteAddress: session.remoteAddress, reason };
      logger.log('WARN', 'GATEWAY', 'an RDB file was not sent completely', { details });
      if (!session.isClosed) connections.close(session);
    });
    return latin1Bytes(`$EOF:${mark}\r\n`);
  }
}

class Transfer {
  private readonly writer = new RdbFileWriter();
  private cutId: string | undefined;
  /** The time by which the current step must have its replies, and the client must have caught up. */
  private endMs = 0;

  constructor(
    private readonly parts: RdbTransfersParts,
    private readonly procedure: Procedure,
    private readonly session: GatewaySession,
    private readonly mark: string,
  ) {}

  /** Returns the reason if it fails. */
  *run(): Task<string | undefined> {
    const steps = this.writeFile();
    try {
      yield* this.exchange([]);
      for (let step = steps.next(); step.done !== true;) step = steps.next(yield* this.exchange(step.value));
      return undefined;
    } catch (error) {
      return error instanceof Error || error instanceof RespError ? error.message : String(error);
    } finally {
      this.tellCut('END');
      this.cutId = undefined;
    }
  }

  /** Returns the replies to a step's commands, once the client is ready for more of the file. */
  private *exchange(commands: readonly Words[]): Task<RespValue[]> {
    const { procedure, session } = this;
    const replies: RespValue[] = [];
    this.endMs = procedure.caller.monotonicMs() + MAX_STEP_MS;
    yield* inParallel(commands.length, Infinity, (index) =>
      this.fetch(commands[index], (reply) => (replies[index] = reply)),
    );
    while (session.unanswered > 0 || session.socket.queuedBytes > MAX_QUEUED_BYTES) {
      yield* this.pause(CLIENT_POLL_MS, 'the client does not read');
    }
    return replies;
  }

  private *fetch(words: Words, onReply: (reply: RespValue) => void): Task {
    const { procedure } = this;
    for (let polls = 0; ; polls++) {
      procedure.check();
      const reply = yield* settled(procedure.run(words, { repeats: 'never', database: 0 }));
      // An empty chunk of a cut is not ready yet.
      const isEarly = this.cutId !== undefined && reply instanceof Uint8Array && reply.length === 0;
      if (!isEarly && !isTransient(reply)) return onReply(reply);
      if (!isEarly || polls >= MAX_QUICK_POLLS) yield* this.pause(RETRY_DELAY_MS, 'a partition is unavailable');
    }
  }

  private *pause(delayMs: number, reasonIfLate: string): Task {
    const { procedure } = this;
    yield* procedure.caller.pause(delayMs);
    procedure.check();
    if (procedure.caller.monotonicMs() >= this.endMs) throw new RespError(reasonIfLate);
  }

  private *keepCut(): Task {
    const { caller } = this.procedure;
    while (this.cutId !== undefined && caller.cancellation() === undefined) {
      yield* caller.pause(RENEW_MS);
      this.tellCut('RENEW');
    }
  }

  /** A failure does not matter: a read reports a lost cut, and the lease ends a forgotten one. */
  private tellCut(step: 'RENEW' | 'END'): void {
    if (this.cutId !== undefined)
      startTask(this.procedure.caller.ask(['HC.BACKUP', step, this.cutId]), () => undefined);
  }

  private *writeFile(): Fetch<void> {
    const { writer, session } = this;
    const showsFunctions = session.permissions?.allowsAllStores !== false;
    const [libraries] = showsFunctions ? yield [['FUNCTION', 'LIST', 'WITHCODE']] : [[]];
    for (const library of listOf(libraries)) writer.addLibrary(bulkOf(fieldsOf(library).get('library_code')));
    if (session.syncOptions?.isFunctionsOnly !== true) yield* this.writeCut();
    this.send(writer.finish());
    this.send(latin1Bytes(this.mark));
  }

  private *writeCut(): Fetch<void> {
    const { writer, procedure, parts } = this;
    const [begun] = yield [['HC.BACKUP', 'BEGIN', procedure.store.name]];
    const [id, partitionCount] = listOf(begun);
    this.cutId = textOf(id);
    startTask(this.keepCut(), () => undefined);
    // One chunk at a time keeps the gateway's turns short.
    const reader = new CutReader(this.cutId, Number(partitionCount), 1, parts.scope());
    for (let requests = reader.requests(); requests.length > 0; requests = reader.requests()) {
      const [chunk] = yield [['CONSISTENCY', 'QUORUM', ...requests[0]]];
      if (chunk instanceof RespError) throw new FetchError(chunk.message);
      const [keys] = reader.accept([chunk === null ? null : bulkOf(chunk)]);
      // An import sends each run of one database as a batch, so short runs would make it slow.
      keys.sort((a, b) => a.database - b.database);
      for (const key of keys) {
        checkLoadable(key.value);
        writer.addKey(key.database, { ...key, expiresAtMs: key.effectiveExpiryMs });
      }
      this.send(writer.take());
    }
  }

  private send(bytes: Uint8Array): void {
    this.session.push(bytes, bytes.length);
  }
}

/** Throws for the values on which `hypercache export` needs a decision, since SYNC has no flags. */
function checkLoadable(value: RdbValue): void {
  if (value.type === 'module' && !value.format.isRedisFormat)
    throw new FetchError(
      `no other server can load a key of the type ${value.format.typeName}; use hypercache backup, or export --skip-unsupported`,
    );
  if (value.type === 'stream' && needsMatchingFormat(value))
    throw new FetchError(
      "the encoding of a stream depends on the server's version; use hypercache backup, or export --stream-format",
    );
}
