/**
 * Runs one SCAN across storage nodes. A node scans only its own run of consecutive partitions, so the gateway follows
 * the cursor to the next node until it has COUNT keys. A small keyspace is therefore listed in one call.
 */
import { CURSOR_PREFIX_SPAN, equalsIgnoreCase, latin1Bytes } from '#libs/foundation/kernel';
import { encodeCommand, parseInteger, ReplyReader, ReplyWriter, type RequestScanner } from '#libs/protocol/resp';
import { DEFAULT_SCAN_COUNT } from '#libs/commands';
import { errorWord } from '../context/error-word.js';
import type { OperationRouter } from '../routing/operation-router.js';
import { CommandSteps } from '../sessions/command-steps.js';
import type { ReplySink } from '../sessions/reply-sink.js';

/** The limit on further operations for one SCAN. */
const MAX_HOPS = 512;
/** No further operation starts after this share of the request timeout. */
const MAX_TIMEOUT_SHARE = 1 / 2;
/** The walk ends once it holds this many bytes of keys, whatever COUNT is. */
const MAX_COLLECTED_BYTES = 64 * 1024;

/** One node's reply to SCAN. */
interface Page {
  readonly cursor: number;
  readonly count: number;
  /** The keys as RESP bulk strings. */
  readonly keys: Uint8Array;
}

export class ScanWalk implements ReplySink {
  readonly steps: CommandSteps;
  private hops = 0;
  private cursor = 0;
  private count = 0;
  /** The keys of the earlier pages. Undefined while there are none. */
  private collected: ReplyWriter | undefined;
  private readonly fields: OperationRouter['fields'];
  private readonly words: Uint8Array[];

  constructor(
    private readonly router: OperationRouter,
    scanner: RequestScanner,
    private readonly sink: ReplySink,
    private readonly position: number,
    startedMs: number,
  ) {
    this.steps = new CommandSteps(startedMs);
    this.fields = { ...router.fields };
    this.words = [];
    for (let i = 0; i < scanner.count; i++) {
      this.words.push(scanner.buffer.slice(scanner.offsets[i], scanner.offsets[i] + scanner.lengths[i]));
    }
  }

  onReply(_position: number, buffer: Uint8Array, offset: number, length: number): void {
    const page = readPage(buffer, offset, offset + length);
    const continues = page !== undefined && this.continuesAfter(page);
    if (!continues && this.collected === undefined) return this.reply(buffer, offset, length);
    // After an error the client gets the keys so far, and its next call repeats the step that failed.
    if (page !== undefined) this.collect(page);
    if (continues) this.askNext();
    else this.finish();
  }

  private continuesAfter({ cursor, count, keys }: Page): boolean {
    if (cursor <= 0 || this.hops >= MAX_HOPS) return false;
    const { clock, options } = this.router;
    if (clock.monotonicMs() - this.steps.startedMs >= options.requestTimeoutMs * MAX_TIMEOUT_SHARE) return false;
    if (this.count + count === 0) return true;
    // A cursor inside a partition means that the node has examined COUNT entries.
    if (cursor % CURSOR_PREFIX_SPAN !== 0) return false;
    const bytes = (this.collected?.length ?? 0) + keys.length;
    return this.count + count < countOption(this.words) && bytes < MAX_COLLECTED_BYTES;
  }

  private collect({ cursor, count, keys }: Page): void {
    this.cursor = cursor;
    this.count += count;
    if (count > 0) (this.collected ??= new ReplyWriter()).bytes(keys);
  }

  private askNext(): void {
    this.hops++;
    const command = encodeCommand([this.words[0], latin1Bytes(String(this.cursor)), ...this.words.slice(2)]);
    Object.assign(this.router.fields, this.fields, { buffer: command, offset: 0, length: command.length });
    this.router.send(this, 0, Math.floor(this.cursor / CURSOR_PREFIX_SPAN), this.router.clock.monotonicMs());
  }

  private finish(): void {
    const { collected } = this;
    const reply = new ReplyWriter();
    reply.arrayHeader(2);
    reply.bulkText(String(this.cursor));
    reply.arrayHeader(this.count);
    if (collected !== undefined) reply.bytes(collected.buffer, 0, collected.length);
    this.reply(reply.buffer, 0, reply.length);
  }

  private reply(buffer: Uint8Array, offset: number, length: number): void {
    const { steps, words, sink } = this;
    const { commandId, storeId, trace, flow } = this.fields;
    const error = errorWord(buffer, offset, length);
    const isAnswered = error === '' || steps.answered > this.hops;
    this.router.endSteps({ steps, commandId, storeId, words, trace, client: flow?.client ?? sink, error, isAnswered });
    sink.onReply(this.position, buffer, offset, length);
  }
}

/** Returns undefined for an error, and for anything else that is not a cursor with an array. */
function readPage(buffer: Uint8Array, offset: number, end: number): Page | undefined {
  const reply = new ReplyReader();
  const element = new ReplyReader();
  const openNext = (): boolean => {
    reply.next();
    return element.open(buffer, reply.elementOffset, reply.elementOffset + reply.elementLength);
  };
  if (!reply.open(buffer, offset, end) || reply.count !== 2 || !openNext()) return undefined;
  const cursor = parseInteger(buffer, element.contentOffset, element.contentLength);
  if (cursor === undefined || !openNext()) return undefined;
  const { count, contentOffset } = element;
  return { cursor, count, keys: buffer.subarray(count === 0 ? end : contentOffset, end) };
}

/** Returns the value of the last COUNT option. A storage node has already validated the options. */
function countOption(words: readonly Uint8Array[]): number {
  let count = DEFAULT_SCAN_COUNT;
  for (let i = 2; i + 1 < words.length; i += 2) {
    if (!equalsIgnoreCase(words[i], 0, words[i].length, 'count')) continue;
    count = parseInteger(words[i + 1], 0, words[i + 1].length) ?? Infinity;
  }
  return count;
}
