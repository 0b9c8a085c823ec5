import type { RequestKeys } from './request-keys.js';
import type { ReplyOrder } from './unanswered-keys.js';

/** Partitions share these cells. One more stands for all partitions. */
const CELLS = 256;

/** The position of a connection's last command in each partition. A command that is not recorded counts for all of them. */
export class PartitionUses {
  private readonly positions = new Uint32Array(CELLS + 1);
  /** The position after the last recorded command. */
  private next: number;

  constructor(private readonly order: ReplyOrder) {
    this.next = (order.head + order.unanswered) >>> 0;
    this.positions.fill(this.next - 1);
  }

  /** Without keys, the command uses no partition. */
  record(position: number, keys: RequestKeys | undefined): void {
    this.skipTo(position);
    this.next = (position + 1) >>> 0;
    for (let i = 0; keys !== undefined && i < keys.count; i++) this.positions[keys.partitions[i] % CELLS] = position;
  }

  /** Whether an unanswered command may use a partition of these keys. */
  meets({ partitions, count }: RequestKeys): boolean {
    const { positions } = this;
    const { head, unanswered } = this.order;
    this.skipTo((head + unanswered) >>> 0);
    for (let i = 0; i < count; i++) if ((positions[partitions[i] % CELLS] - head) >>> 0 < unanswered) return true;
    return (positions[CELLS] - head) >>> 0 < unanswered;
  }

  private skipTo(position: number): void {
    if (position !== this.next) this.positions[CELLS] = position - 1;
    this.next = position;
  }
}
