/** The execution times that storage nodes have reported for costly operations (COST frames). */

/** Older reports are dropped. The time of their commands is then estimated, like that of cheap ones. */
const MAX_REPORTS = 256;

/** Stands for a command: the ordinal of its only operation, or an object that all its operations share. */
export type CostOwner = number | object;

interface Report {
  readonly nodeId: string;
  /** 0 if the owner is an object. */
  readonly ordinal: number;
  readonly ms: number;
  readonly atMs: number;
}

/** The parts of a reply sink that tell whether its command has several operations. */
interface Sink {
  readonly steps?: object | undefined;
  readonly split?: object | undefined;
  readonly countsAsCall?: boolean;
}

export function costOwnerOf(sink: Sink, ordinal: number): CostOwner {
  return sink.steps ?? sink.split ?? (sink.countsAsCall === false ? sink : ordinal);
}

export class NodeCosts {
  /** When the latest report arrived. Nothing has been reported about a command that began later. */
  latestMs = -Infinity;
  private readonly reports: Report[] = [];
  private readonly sumsMs = new WeakMap<object, number>();
  private readonly itemsMs = new WeakMap<object, Map<number, number>>();

  /** `item` is the number of a transaction's command from 1, or 0 for the rest of its time. */
  add(nodeId: string, owner: CostOwner, ms: number, atMs: number, item = 0): void {
    if (typeof owner === 'object' && item > 0) {
      const items = this.itemsMs.get(owner) ?? new Map<number, number>();
      this.itemsMs.set(owner, items.set(item, (items.get(item) ?? 0) + ms));
    }
    if (typeof owner === 'object') this.sumsMs.set(owner, (this.sumsMs.get(owner) ?? 0) + ms);
    if (this.reports.length === MAX_REPORTS) this.reports.shift();
    this.reports.push({ nodeId, ordinal: typeof owner === 'object' ? 0 : owner, ms, atMs });
    this.latestMs = atMs;
  }

  /** Returns the time reported for a command, or for a run of `count` calls. It is 0 for a cheap one. */
  ownMs(owner: CostOwner, startedMs: number, count = 1): number {
    if (typeof owner === 'object') return this.sumsMs.get(owner) ?? 0;
    let ms = 0;
    for (let i = this.reports.length - 1; i >= 0 && this.reports[i].atMs >= startedMs; i--) {
      const report = this.reports[i];
      if (report.ordinal >= owner && report.ordinal < owner + count) ms += report.ms;
    }
    return ms;
  }

  /** Returns the times of a transaction's costly commands, by their numbers. */
  ofItems(owner: CostOwner | undefined): ReadonlyMap<number, number> | undefined {
    return typeof owner === 'object' ? this.itemsMs.get(owner) : undefined;
  }

  /** Returns the time that a node, or all if the id is empty, has reported for any command since `startedMs`. */
  totalMs(nodeId: string, startedMs: number): number {
    let ms = 0;
    for (let i = this.reports.length - 1; i >= 0 && this.reports[i].atMs >= startedMs; i--)
      if (nodeId === '' || this.reports[i].nodeId === nodeId) ms += this.reports[i].ms;
    return ms;
  }
}
