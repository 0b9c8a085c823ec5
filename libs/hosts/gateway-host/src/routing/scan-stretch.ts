/**
 * One round of a SCAN that asks every node at once, each for its own partitions from the cursor on. A node stops after its
 * share of the entries. A cursor is one position, so the round ends at the first place that some node has not reached, and the
 * keys beyond it are dropped.
 */
import type { RoutingTable } from '#libs/control/cluster';
import { ByteWriter, CURSOR_PREFIX_SPAN } from '#libs/foundation/kernel';
import { ReplyReader } from '#libs/protocol/resp';
import type { Page } from './scan-pages.js';

const DOLLAR = 0x24;

export interface StretchPlan {
  readonly routing: RoutingTable;
  readonly storeId: number;
  /** The tag of the routing table's placement. */
  readonly tag: number;
  readonly firstPartition: number;
  /** The stretch leaves out the partitions to `skip`, and ends before the first that must `wait`. */
  actionFor(partition: number): 'scan' | 'skip' | 'wait';
}

export class ScanStretch {
  /** The partitions of each node, in ascending order. */
  readonly parts: readonly (readonly number[])[];
  private readonly pages: Page[] = [];
  private unanswered: number;
  /** The first position that may not have been scanned. */
  private end = Infinity;

  constructor(private readonly plan: StretchPlan) {
    const { servingOf, partitionCount } = plan.routing;
    const byNode = new Map<number, number[]>();
    for (let partition = plan.firstPartition; partition < partitionCount && this.end === Infinity; partition++) {
      const action = plan.actionFor(partition);
      if (action === 'wait') this.end = partition * CURSOR_PREFIX_SPAN;
      else if (action === 'skip') continue;
      else if (byNode.has(servingOf[partition])) byNode.get(servingOf[partition])?.push(partition);
      else byNode.set(servingOf[partition], [partition]);
    }
    this.parts = [...byNode.values()];
    this.unanswered = this.parts.length;
  }

  /** Takes a part's page, or undefined for an error. Returns the page of the whole round once all parts have replied. */
  add(part: number, page: Page | undefined): Page | undefined {
    const partitions = this.parts[part];
    const isFinished = page?.cursor === 0 && page.tag === 0;
    const isValid = page !== undefined && (isFinished || page.tag === this.plan.tag);
    if (isValid) this.pages.push({ ...page, keys: page.keys.slice() });
    if (!isFinished) {
      const cursor = isValid ? page.cursor : 0;
      const next = partitions.find((partition) => (partition + 1) * CURSOR_PREFIX_SPAN > cursor);
      if (next !== undefined) this.end = Math.min(this.end, Math.max(cursor, next * CURSOR_PREFIX_SPAN));
    }
    return --this.unanswered > 0 ? undefined : this.join();
  }

  private join(): Page {
    const { end, plan } = this;
    const out = new ByteWriter();
    const reader = new ReplyReader();
    let isKept = false;
    let count = 0;
    for (const { keys } of this.pages) {
      for (let at = 0; at < keys.length && reader.open(keys, at, keys.length); at += reader.length) {
        // The type that follows a key is a simple string.
        if (reader.type === DOLLAR) isKept = this.isBeforeEnd(reader);
        if (!isKept) continue;
        out.bytes(keys, at, reader.length);
        count++;
      }
    }
    const next = end === Infinity ? { cursor: 0, tag: 0 } : { cursor: end, tag: plan.tag };
    return { ...next, count, keys: out.written() };
  }

  /** If the end is inside a partition, that partition's node has stopped there. */
  private isBeforeEnd({ buffer, contentOffset, contentLength }: ReplyReader): boolean {
    const { routing, storeId } = this.plan;
    return routing.partitionOf(storeId, buffer, contentOffset, contentLength) * CURSOR_PREFIX_SPAN < this.end;
  }
}
