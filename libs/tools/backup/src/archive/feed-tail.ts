/**
 * Collects the changes of one store since a point. Reading them between the points keeps each read short, and within the
 * part of the log that the storage nodes have in memory.
 */
import { type ChangeId, ChangeReader, compareIds, idText, parseId } from '#libs/data/change-feed';
import { bulkOf, listOf, textOf } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { Backoff, type Connection } from '#libs/tools/client';
import { type Job, LogPosition } from '#libs/tools/keys';
import { ChangedKeys } from './changed-keys.js';
import type { StorePoint } from './point.js';

/** A feed that has lost this much time against the clock while it was read would only fall further behind. */
const MAX_LOST_MS = 30_000;

export class FeedTail {
  readonly changes: ChangedKeys;
  /** The positions of the point. */
  readonly before: readonly LogPosition[];
  private after: ChangeId;
  /** The databases that were flushed in some partition, before and after the next cut. */
  private readonly flushed = { before: new Set<number>(), after: new Set<number>() };

  constructor(
    readonly point: StorePoint,
    memory: { bytes: number },
  ) {
    this.changes = new ChangedKeys(memory);
    this.before = point.positions.map((text) => new LogPosition(text));
    this.after = point.after;
  }

  /** Whether there is a flush on each side of the cut. Unlike the details of the positions, this also finds a slow flush. */
  get maySplitFlush(): boolean {
    return [...this.flushed.after].some((database) => this.flushed.before.has(database));
  }

  /** Reads at least up to `until`. Returns the reason if the changes cannot be known. */
  async readUntil(
    job: Job,
    connection: Connection,
    until: ChangeId,
    cut: readonly LogPosition[],
  ): Promise<string | undefined> {
    const startLagMs = performance.now() - this.after.ms;
    for (let backoff = new Backoff(job); compareIds(this.after, until) < 0;) {
      job.signal.throwIfAborted();
      if (performance.now() - this.after.ms - startLagMs > MAX_LOST_MS)
        return 'its changes cannot be read as fast as they are made';
      const { after } = this;
      if (!(await this.readPage(connection, cut))) return 'the log no longer has the changes';
      if (compareIds(this.after, after) > 0) backoff = new Backoff(job);
      else if (!(await backoff.wait()))
        throw connection.failure(`the changes of the store ${this.point.name} are not being committed`);
    }
    return undefined;
  }

  /** Once the next cut has been taken, pass its positions. Returns false if the page has been trimmed. */
  async readPage(connection: Connection, cut?: readonly LogPosition[]): Promise<boolean> {
    const { name, identity } = this.point;
    const reply = await connection.reply(['HC.BACKUP', 'CHANGES', name, idText(this.after)]);
    if (reply instanceof RespError) {
      if (reply.code === 'TRIMMED') return false;
      throw connection.failure(`cannot read the changes of the store ${name}: ${reply.message}`);
    }
    const [store, upTo, page] = listOf(reply);
    if (!identity.startsWith(`${textOf(store)} `)) return false;
    const change = new ChangeReader();
    for (change.open(bulkOf(page)); change.advance();) {
      const { partition, epoch, position, database, buffer, keyOffset, keyLength } = change;
      if (partition >= this.before.length) return false;
      if (this.before[partition].includes(epoch, position)) continue;
      if (change.cause !== 'cleared')
        this.changes.addKey(partition, { database, key: buffer.subarray(keyOffset, keyOffset + keyLength) });
      else if (cut?.[partition].includes(epoch, position) ?? true) {
        this.changes.addFlush(partition, database);
        this.flushed.before.add(database);
      } else this.flushed.after.add(database);
    }
    this.after = parseId(textOf(upTo))!;
    return true;
  }
}
