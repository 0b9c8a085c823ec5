/**
 * Runs one SCAN across storage nodes. The gateway follows the cursor from node to node until it has COUNT keys. Once a
 * whole partition has had fewer, it asks all nodes together. A small keyspace is therefore listed in one call of two rounds.
 */
import { parseScanCursor, scanTagOf } from '#libs/commands';
import { CURSOR_PREFIX_SPAN, latin1Bytes } from '#libs/foundation/kernel';
import { encodeCommand, type RequestScanner } from '#libs/protocol/resp';
import { errorWord } from '../context/error-word.js';
import type { OperationRouter } from './operation-router.js';
import { type Page, readPage, ScanPages } from './scan-pages.js';
import { ScanStretch } from './scan-stretch.js';
import { CommandSteps } from '../sessions/command-steps.js';
import type { PartitionSet } from '../sessions/partition-set.js';
import type { ReplySink } from '../sessions/reply-sink.js';

/** The limit on further operations for one SCAN. */
const MAX_HOPS = 512;
/** While it has found nothing, each round examines this many times as many entries, up to the second number. */
const GROWTH = 4;
const MAX_GROWN_COUNT = 4_096;
/** An empty page is returned once the nodes have examined this many times COUNT entries. */
const MAX_EXAMINED_FACTOR = 256;
/** A node's part of a stretch is this much larger than its share, because the node that stops first ends the round. */
const STRETCH_MARGIN = 1.5;
/** No further operation starts after this share of the request timeout. */
const MAX_TIMEOUT_SHARE = 1 / 2;
/** A cluster port cannot begin again, because keys may have moved to a node that its client has already scanned. */
const OLD_CURSOR = latin1Bytes(
  "-ERR invalid cursor: the store's prefixes have changed; scan all nodes again from 0\r\n",
);

export class ScanWalk implements ReplySink {
  readonly steps: CommandSteps;
  /** False for a command whose cursor only selects a partition. Its reply may look like a page. */
  hasPages = true;
  private hops = 0;
  /** Where the current round has begun, and the entries that it may examine, as a multiple of COUNT. */
  private from: number;
  private factor = 1;
  private examinedFactor = 0;
  private stretch: ScanStretch | undefined;
  private readonly pages: ScanPages;
  private readonly fields: OperationRouter['fields'];
  private readonly words: Uint8Array[];

  constructor(
    private readonly router: OperationRouter,
    scanner: RequestScanner,
    private readonly sink: ReplySink,
    private readonly position: number,
    startedMs: number,
    /** The partitions to scan, if not all. They include either all or none of each node's partitions. */
    private readonly among?: PartitionSet,
  ) {
    this.steps = new CommandSteps(startedMs);
    this.fields = { ...router.fields };
    this.words = [];
    for (let i = 0; i < scanner.count; i++) {
      this.words.push(scanner.buffer.slice(scanner.offsets[i], scanner.offsets[i] + scanner.lengths[i]));
    }
    this.pages = new ScanPages(this.words, router.routes.partitionCount);
    this.from = parseScanCursor(this.words[1], router.routes.partitionCount)?.position ?? 0;
  }

  /** Starts the walk at a cursor whose own partition is not to be scanned. */
  startAfter(cursor: number, givenTag: number): void {
    const tag = this.hasPages ? scanTagOf(this.router.routing?.switchesOf(this.fields.storeId) ?? 0) : 0;
    this.hops--;
    if (tag > 0 && cursor > 0 && givenTag !== tag) return this.reply(OLD_CURSOR, 0, OLD_CURSOR.length);
    this.pages.cursor = this.skipOthers(cursor);
    if (this.pages.cursor > 0) this.pages.tag = givenTag || tag;
    this.from = this.pages.cursor;
    if (this.from === 0) this.finish();
    else this.send(0, [Math.floor(this.from / CURSOR_PREFIX_SPAN)], this.from);
  }

  /** Returns the first cursor from this one on whose partition is to be scanned, or 0 if there is none. */
  private skipOthers(cursor: number): number {
    const first = Math.floor(cursor / CURSOR_PREFIX_SPAN);
    for (let partition = first; partition < this.router.routes.partitionCount; partition++) {
      if (this.among?.has(partition) !== false) return partition === first ? cursor : partition * CURSOR_PREFIX_SPAN;
    }
    return 0;
  }

  onReply(part: number, buffer: Uint8Array, offset: number, length: number): void {
    const read = this.hasPages
      ? readPage(buffer, offset, offset + length, this.router.routes.partitionCount)
      : undefined;
    if (this.stretch !== undefined) return this.onStretchPage(this.stretch.add(part, read));
    if (this.among !== undefined && read?.cursor === 0 && read.tag > 0)
      return this.reply(OLD_CURSOR, 0, OLD_CURSOR.length);
    const isSkipping = read !== undefined && read.cursor > 0 && this.among !== undefined;
    const page = isSkipping ? this.withoutOthers(read) : read;
    const continues = page !== undefined && this.continuesAfter(page);
    if (!continues && !isSkipping && this.pages.isEmpty) return this.reply(buffer, offset, length);
    // After an error the client gets the keys so far, and its next call repeats the step that failed.
    if (page !== undefined) this.pages.add(page);
    if (continues) this.askAfterPage();
    else this.finish();
  }

  private onStretchPage(page: Page | undefined): void {
    if (page === undefined) return;
    const continues = this.continuesAfter(page);
    this.stretch = undefined;
    this.pages.add(page);
    if (continues) this.askAfterPage();
    else this.finish();
  }

  private withoutOthers(page: Page): Page {
    const cursor = this.skipOthers(page.cursor);
    return { ...page, cursor, tag: cursor === 0 ? 0 : page.tag };
  }

  private continuesAfter(page: Page): boolean {
    if (this.hops >= MAX_HOPS || this.examinedFactor >= MAX_EXAMINED_FACTOR) return false;
    const { clock, options } = this.router;
    if (clock.monotonicMs() - this.steps.startedMs >= options.requestTimeoutMs * MAX_TIMEOUT_SHARE) return false;
    return this.pages.wantsMoreAfter(page);
  }

  private askAfterPage(): void {
    const { cursor, wantedKeys, isEmpty } = this.pages;
    const isInside = cursor % CURSOR_PREFIX_SPAN !== 0;
    if (isInside) {
      this.examinedFactor += this.factor;
      this.factor = Math.max(1, Math.min(GROWTH * this.factor, MAX_GROWN_COUNT / wantedKeys));
    } else if (!isEmpty) this.factor = 1;
    // A stretch that has failed at its first partition is repeated as one operation, which can wait for a failover.
    this.askNext(!isInside && cursor > this.from && this.from % CURSOR_PREFIX_SPAN === 0);
  }

  private askNext(isSparse: boolean): void {
    const { pages } = this;
    const count = this.factor * (1 - pages.filled) * pages.wantedKeys;
    const firstPartition = Math.floor(pages.cursor / CURSOR_PREFIX_SPAN);
    this.from = pages.cursor;
    this.stretch = isSparse ? this.stretchFrom(firstPartition) : undefined;
    if (this.stretch === undefined) return this.send(0, [firstPartition], pages.cursor, count);
    const { parts } = this.stretch;
    const total = parts.reduce((sum, { length }) => sum + length, 0);
    for (const [part, partitions] of parts.entries())
      this.send(
        part,
        partitions,
        partitions[0] * CURSOR_PREFIX_SPAN,
        (STRETCH_MARGIN * count * partitions.length) / total,
      );
  }

  /** Returns undefined if the round must be a single operation. */
  private stretchFrom(firstPartition: number): ScanStretch | undefined {
    const { router, among } = this;
    const { routing } = router;
    const { storeId } = this.fields;
    if (routing === undefined) return undefined;
    const tag = scanTagOf(routing.switchesOf(storeId));
    const actionFor = (partition: number): 'scan' | 'skip' | 'wait' => {
      if (among?.has(partition) === false) return 'skip';
      return router.routes.isHeld(partition) || router.linkFor(partition) === undefined ? 'wait' : 'scan';
    };
    const stretch = new ScanStretch({ routing, storeId, tag, firstPartition, actionFor });
    const { length } = stretch.parts;
    return tag === this.pages.tag && length > 0 && router.hasCapacity(length) ? stretch : undefined;
  }

  /** Without `count`, the client's own options apply. */
  private send(part: number, partitions: readonly number[], position: number, count = Infinity): void {
    const { router, words, pages } = this;
    const option = Number.isSafeInteger(Math.ceil(count)) ? ['COUNT', String(Math.ceil(count))] : [];
    const command = encodeCommand([words[0], pages.cursorText(position), ...words.slice(2), ...option]);
    this.hops++;
    Object.assign(router.fields, this.fields);
    router.setCommand(command);
    router.sendMulti(this, part, partitions, router.clock.monotonicMs());
  }

  private finish(): void {
    const reply = this.pages.reply();
    this.reply(reply, 0, reply.length);
  }

  private reply(buffer: Uint8Array, offset: number, length: number): void {
    const { steps, sink } = this;
    const words = (): Uint8Array[] => this.words;
    const { commandId, storeId, trace, flow } = this.fields;
    const error = errorWord(buffer, offset, length);
    const isAnswered = error === '' || steps.answered > this.hops;
    this.router.endSteps(
      { steps, owner: steps, commandId, storeId, words, trace, client: flow?.client ?? sink, error },
      isAnswered,
    );
    sink.onReply(this.position, buffer, offset, length);
  }
}
