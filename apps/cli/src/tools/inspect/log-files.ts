/** Prints and verifies log segments and checkpoints. It separates an unfinished write from damage by recovery's rules. */
import {
  BATCH_FORMAT,
  BATCH_HEADER_BYTES,
  batchWallMs,
  BlockParser,
  CHECKPOINT_HEADER_BYTES,
  CheckpointParser,
  DurableSearch,
  isBefore,
  type LogPosition,
  readCheckpointHead,
  readSegmentHead,
  SEGMENT_HEADER_BYTES,
  type SegmentHead,
  segmentSeed,
} from '#libs/durability/event-log';
import { DecodeError } from '#libs/foundation/kernel';
import { type DecodeOptions, eventLines } from '../event-lines.js';
import { timeText } from '../printer.js';
import { type FileReport, ifReadable, OK, readStart, type Verdict, verdictOf } from './file-report.js';
import type { ListedFile, LogListing } from './log-listing.js';

export class LogFiles {
  constructor(
    private readonly listing: Pick<LogListing, 'manifest' | 'segments'>,
    private readonly report: FileReport,
    private readonly options: DecodeOptions,
  ) {}

  async segment(file: ListedFile): Promise<void> {
    const totals = {
      bytes: file.bytes,
      batches: 0,
      records: 0,
      from: undefined as string | undefined,
      to: undefined as string | undefined,
    };
    let parser: BlockParser | undefined;
    let verdict: Verdict;
    try {
      if (file.bytes < SEGMENT_HEADER_BYTES && file.number !== undefined) {
        return this.report.add('segment', file.path, this.headerlessVerdict(file, file.number), totals);
      }
      const head = this.checked(file, readSegmentHead(readStart(file.path, SEGMENT_HEADER_BYTES)));
      // Bytes beyond the length that the next segment states were left by a failed write, and are repeated there.
      const end = this.headOf(head.number + 1)?.previousBytes ?? file.bytes;
      const blocks = new BlockParser(
        BATCH_FORMAT,
        segmentSeed(head),
        SEGMENT_HEADER_BYTES,
        end,
        (buffer, view, at, length, offset) => {
          const time = timeText(batchWallMs(view, at));
          const records = { buffer, offset: at + BATCH_HEADER_BYTES, length, wallMs: batchWallMs(view, at) };
          totals.records += this.report.records(
            eventLines(records, this.options, { time, batch: `${head.number}:${offset}` }),
          );
          totals.batches++;
          totals.from ??= time;
          totals.to = time;
        },
      );
      parser = blocks;
      await this.feed(file.path, blocks, Math.min(end, file.bytes));
      verdict = await this.segmentVerdict(head, blocks);
    } catch (error) {
      verdict = verdictOf(error, parser?.offset ?? 0);
    }
    this.report.add('segment', file.path, verdict, totals);
  }

  async checkpoint(file: ListedFile): Promise<void> {
    const totals = { bytes: file.bytes, shards: 0, records: 0, firstSegment: undefined as number | undefined };
    let parser: CheckpointParser | undefined;
    let verdict = OK;
    try {
      const head = this.checked(file, readCheckpointHead(readStart(file.path, CHECKPOINT_HEADER_BYTES)));
      totals.firstSegment = head.firstSegment;
      parser = new CheckpointParser(head, file.bytes, {
        onShard: ({ storeId, isPart, ...shard }) => {
          const fields = { store: this.options.storeNames.get(storeId) ?? storeId, ...shard, incomplete: isPart };
          totals.shards += this.report.records([{ type: 'shard', fields }]);
        },
        onCheckpointRecords: (buffer, offset, length) => {
          totals.records += this.report.records(eventLines({ buffer, offset, length }, this.options));
        },
      });
      await this.feed(file.path, parser.blocks, file.bytes);
      const { fault } = parser.blocks;
      if (fault !== undefined || parser.verifiedFooter === undefined)
        throw new DecodeError(fault?.problem ?? 'the footer is missing');
    } catch (error) {
      verdict = verdictOf(error, parser?.blocks.offset ?? 0);
    }
    // Recovery does not depend on a checkpoint until the manifest names it.
    const isPending = (file.number ?? 0) > (this.listing.manifest?.checkpoint ?? Infinity);
    if (isPending && verdict.status === 'damaged') verdict = { ...verdict, status: 'unfinished' };
    this.report.add('checkpoint', file.path, verdict, totals);
  }

  private async feed(path: string, parser: BlockParser, end: number): Promise<void> {
    await this.report.read(path, parser.offset, end, (piece) => {
      parser.take(piece);
      return parser.fault === undefined;
    });
    parser.finishFile();
  }

  private checked<Head extends { readonly number: number; readonly logId: number }>(
    file: ListedFile,
    head: Head,
  ): Head {
    const { number = head.number } = file;
    if (head.number !== number) throw new DecodeError(`its header has the number ${head.number}`);
    if (head.logId !== (this.listing.manifest?.logId ?? head.logId)) throw new DecodeError('it belongs to another log');
    return head;
  }

  /** A node creates the next segment ahead of time, as an empty file. */
  private headerlessVerdict({ bytes }: ListedFile, segment: number): Verdict {
    const hasSuccessor = this.listing.segments.some(({ number = 0, bytes: size }) => number > segment && size > 0);
    const problem = { offset: 0, problem: 'the header is incomplete' };
    if (hasSuccessor || this.wasDurable({ segment, bytes: 0 })) return { status: 'damaged', ...problem };
    return bytes === 0 ? OK : { status: 'unfinished', ...problem };
  }

  private async segmentVerdict(head: SegmentHead, { fault, offset }: BlockParser): Promise<Verdict> {
    const stop = { segment: head.number, bytes: offset };
    if (fault !== undefined) {
      const isDamaged = this.wasDurable(stop) || (await this.isProvedDurable(head, stop));
      return { status: isDamaged ? 'damaged' : 'unfinished', ...fault };
    }
    const durable = this.listing.manifest?.durable;
    if (durable?.segment !== head.number || durable.bytes <= offset) return OK;
    return { status: 'damaged', offset, problem: `the file ends here, but ${durable.bytes} bytes were durable` };
  }

  private wasDurable(position: LogPosition): boolean {
    const { manifest } = this.listing;
    return manifest !== undefined && isBefore(position, manifest.durable);
  }

  /** Whether a later batch states that the log was durable beyond `stop`. */
  private async isProvedDurable(head: SegmentHead, stop: LogPosition): Promise<boolean> {
    const search = new DurableSearch(head.logId, stop);
    for (const { path, number = head.number, bytes } of this.listing.segments) {
      if (number < head.number) continue;
      await this.report.read(path, search.enter(number), bytes, (piece) => search.take(piece));
      if (search.durable !== undefined) return true;
    }
    return false;
  }

  /** Returns undefined unless the segment is listed with a valid header. Its own line reports an invalid one. */
  private headOf(segment: number): SegmentHead | undefined {
    const file = this.listing.segments.find(({ number }) => number === segment);
    if (file === undefined || file.bytes < SEGMENT_HEADER_BYTES) return undefined;
    return ifReadable(() => this.checked(file, readSegmentHead(readStart(file.path, SEGMENT_HEADER_BYTES))));
  }
}
