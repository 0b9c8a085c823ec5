/**
 * SYNC: streams one store to a client as an RDB file. The gateway reads the chunks of a cut or, below feature level 4, bounded
 * groups of keys, and pauses while the client is behind. The protocol has no way to report an error inside the file, so a
 * failed transfer closes the connection before the end mark.
 */
import { CutReader, MODULE_FORMATS } from '#libs/commands';
import { DEFAULT_STORE_NAME } from '#libs/control/cluster';
import { DATABASE_COUNT, latin1Bytes } from '#libs/foundation/kernel';
import type { Clock, Logger, Rng } from '#libs/foundation/ports';
import {
  bulkOf,
  type Fetch,
  FetchError,
  fetchKeys,
  fieldsOf,
  isTransient,
  listOf,
  planFetch,
  RdbFileWriter,
  scanKeys,
  textOf,
  type Words,
} from '#libs/protocol/rdb';
import { RespError, type RespValue } from '#libs/protocol/resp';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { PartitionSet } from '../sessions/partition-set.js';

const MAX_TRANSFERS = 2;
/** No further keys are read while the client's socket holds more than this. */
const MAX_QUEUED_BYTES = 1024 * 1024;
/** A transfer fails if one step takes this long, because the client does not read or a partition is unavailable. */
const MAX_STEP_MS = 60_000;
const RETRY_DELAY_MS = 200;
const RENEW_MS = 5_000;
/** A chunk is requested this often without a delay, which usually outlasts the disk reads of a tiered store. */
const MAX_QUICK_POLLS = 1_000;
const END_MARK_CHARACTERS = 40;

interface Place {
  readonly store: string;
  database: number;
}

export interface RdbTransfersParts {
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly hasCuts: () => boolean;
  /** The partitions that a cluster port advertises. A port opens only at a feature level that has cuts. */
  readonly scope: () => PartitionSet | undefined;
  readonly run: (place: Place, words: Words, onValue: (value: RespValue) => void) => void;
}

export class RdbTransfers {
  private readonly transfers = new Set<Transfer>();

  constructor(private readonly parts: RdbTransfersParts) {}

  get isFull(): boolean {
    return this.transfers.size >= MAX_TRANSFERS;
  }

  /** Returns the first line of the reply. The file follows once the client's earlier commands have been answered. */
  begin(session: GatewaySession, disconnect: () => void): Uint8Array {
    const { rng } = this.parts;
    const mark = Array.from({ length: END_MARK_CHARACTERS }, () => (rng.nextU32() & 15).toString(16)).join('');
    const transfer: Transfer = new Transfer(this.parts, session, mark, (isComplete) => {
      this.transfers.delete(transfer);
      if (isComplete) session.closeAfterReplies();
      else if (!session.isClosed) disconnect();
    });
    this.transfers.add(transfer);
    return latin1Bytes(`$EOF:${mark}\r\n`);
  }

  /** Call this periodically. Continues the transfers that wait for their client or for a retry. */
  sweep(nowMs: number): void {
    for (const transfer of this.transfers) transfer.proceed(nowMs);
  }

  stop(): void {
    for (const transfer of this.transfers) transfer.fail('the gateway is stopping');
  }
}

class Transfer {
  private readonly place: Place;
  private readonly writer = new RdbFileWriter();
  private readonly steps = this.writeFile();
  /** The commands of the current step, and their replies so far. */
  private commands: readonly Words[] = [];
  private replies: RespValue[] = [];
  /** The indexes of the commands that are still to be sent, or sent again. */
  private unsent: number[] = [];
  private inFlight = 0;
  private stepStartedMs: number;
  private retryAtMs = 0;
  private earlyReplies = 0;
  private isOver = false;
  private cut: { readonly id: string; renewedAtMs: number } | undefined;

  constructor(
    private readonly parts: RdbTransfersParts,
    private readonly session: GatewaySession,
    private readonly mark: string,
    private readonly onEnd: (isComplete: boolean) => void,
  ) {
    this.place = { store: session.store, database: 0 };
    this.stepStartedMs = parts.clock.monotonicMs();
  }

  proceed(nowMs: number): void {
    const { session } = this;
    if (this.cut !== undefined && nowMs - this.cut.renewedAtMs >= RENEW_MS) {
      this.cut.renewedAtMs = nowMs;
      this.tellCut('RENEW');
    }
    if (this.isOver || this.inFlight > 0) return;
    if (session.isClosed) return this.fail('the client has disconnected');
    const isBehind = session.unanswered > 0 || session.socket.queuedBytes > MAX_QUEUED_BYTES;
    if (nowMs - this.stepStartedMs >= MAX_STEP_MS) {
      return this.fail(isBehind ? 'the client does not read' : 'a partition is unavailable');
    }
    if (isBehind || nowMs < this.retryAtMs) return;
    if (this.unsent.length === 0) this.nextStep(nowMs);
    this.inFlight = this.unsent.length;
    for (const index of this.unsent.splice(0)) {
      this.parts.run(this.place, this.commands[index], (reply) => this.onReply(index, reply));
    }
  }

  fail(reason: string): void {
    const details = { remoteAddress: this.session.remoteAddress, reason };
    this.parts.logger.log('WARN', 'GATEWAY', 'an RDB file was not sent completely', { details });
    this.end(false);
  }

  private end(isComplete: boolean): void {
    this.isOver = true;
    this.tellCut('END');
    this.cut = undefined;
    this.onEnd(isComplete);
  }

  /** A failure does not matter: a read reports a lost cut, and the lease ends a forgotten one. */
  private tellCut(step: 'RENEW' | 'END'): void {
    if (this.cut !== undefined) this.parts.run(this.place, ['HC.BACKUP', step, this.cut.id], () => undefined);
  }

  private nextStep(nowMs: number): void {
    try {
      const step = this.steps.next(this.replies);
      if (step.done === true) return this.end(true);
      this.commands = step.value;
      this.replies = step.value.map(() => null);
      this.unsent = step.value.map((_, index) => index);
      this.stepStartedMs = nowMs;
      this.earlyReplies = 0;
    } catch (error) {
      this.fail(error instanceof Error ? error.message : String(error));
    }
  }

  private onReply(index: number, reply: RespValue): void {
    // An empty chunk of a cut is not ready yet.
    const isEarly = this.cut !== undefined && reply instanceof Uint8Array && reply.length === 0;
    if (isEarly || isTransient(reply)) this.unsent.push(index);
    else this.replies[index] = reply;
    if (--this.inFlight > 0) return;
    const nowMs = this.parts.clock.monotonicMs();
    if (isEarly) this.earlyReplies++;
    const mustWait = isEarly ? this.earlyReplies > MAX_QUICK_POLLS : this.unsent.length > 0;
    if (mustWait) this.retryAtMs = nowMs + RETRY_DELAY_MS;
    this.proceed(nowMs);
  }

  private *writeFile(): Fetch<void> {
    const { writer, place, session } = this;
    const [libraries] = yield [['FUNCTION', 'LIST', 'WITHCODE']];
    for (const library of listOf(libraries)) writer.addLibrary(bulkOf(fieldsOf(library).get('library_code')));
    const databases = place.store === DEFAULT_STORE_NAME ? DATABASE_COUNT : 1;
    if (session.syncOptions?.isFunctionsOnly !== true) {
      if (this.parts.hasCuts()) yield* this.writeCut();
      else for (; place.database < databases; place.database++) yield* this.writeDatabase();
    }
    this.send(writer.finish());
    this.send(latin1Bytes(this.mark));
  }

  private *writeCut(): Fetch<void> {
    const { writer, place, parts } = this;
    const [begun] = yield [['HC.BACKUP', 'BEGIN', place.store]];
    const [id, partitionCount] = listOf(begun);
    this.cut = { id: textOf(id), renewedAtMs: parts.clock.monotonicMs() };
    // One chunk at a time keeps the gateway's turns short.
    const reader = new CutReader(this.cut.id, Number(partitionCount), 1, parts.scope());
    for (let requests = reader.requests(); requests.length > 0; requests = reader.requests()) {
      const [chunk] = yield [['CONSISTENCY', 'QUORUM', ...requests[0]]];
      if (chunk instanceof RespError) throw new FetchError(chunk.message);
      const [keys] = reader.accept([chunk === null ? null : bulkOf(chunk)]);
      // An import sends each run of one database as a batch, so short runs would make it slow.
      keys.sort((a, b) => a.database - b.database);
      for (const key of keys) writer.addKey(key.database, { ...key, expiresAtMs: key.effectiveExpiryMs });
      this.send(writer.take());
    }
  }

  private *writeDatabase(): Fetch<void> {
    const { writer, place, parts } = this;
    const options = {
      readsPieces: true,
      hasExpireTime: true,
      wallMs: () => parts.clock.wallMs(),
      modules: MODULE_FORMATS,
    };
    let cursor = '0';
    do {
      const page = yield* scanKeys(cursor);
      ({ cursor } = page);
      for (const group of yield* planFetch(page.keys)) {
        for (const key of yield* fetchKeys(group, options)) {
          if (key !== undefined && 'problem' in key) throw new FetchError(key.problem);
          if (key !== undefined) writer.addKey(place.database, key);
        }
        this.send(writer.take());
      }
    } while (cursor !== '0');
  }

  private send(bytes: Uint8Array): void {
    this.session.push(bytes, bytes.length);
  }
}
