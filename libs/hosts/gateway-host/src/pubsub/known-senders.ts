/**
 * The processes that have published since this gateway started. One that crashes cannot report the loss of its last
 * messages, so the gateway assumes it when the table shows an end without a clean stop. See docs/internals/bus.md.
 */
import { isReachable, type TableNode } from '#libs/control/cluster';
import { MISSED_KINDS, type MissedKind, senderName } from '#libs/protocol/wire';

/** Far more than a cluster has. The names of processes that no table has listed are removed only by this limit. */
const MAX_SENDERS = 16_384;

export class KnownSenders {
  /** Least recently active first. */
  private readonly names = new Set<string>();
  private nodes: readonly TableNode[] = [];

  add(name: string): void {
    const { names } = this;
    names.delete(name);
    names.add(name);
    if (names.size > MAX_SENDERS) names.delete(names.values().next().value as string);
  }

  /** Forgets the senders that have ended since the previous table. Returns what those that crashed may have lost. */
  onTable(nodes: readonly TableNode[]): MissedKind | undefined {
    const previous = this.nodes;
    this.nodes = nodes;
    if (this.names.size === 0 || nodes === previous) return undefined;
    const statuses = new Map(nodes.map(({ incarnation, status }) => [incarnation, status]));
    const missed = new Set<MissedKind>();
    for (const { incarnation, status: before } of previous) {
      const status = statuses.get(incarnation);
      if (status === before || (status !== undefined && isReachable(status))) continue;
      const isClean = status === 'left' || before === 'left';
      for (const kind of MISSED_KINDS)
        if (this.names.delete(senderName(kind, incarnation)) && !isClean) missed.add(kind);
    }
    // `messages` comes first, and includes notifications.
    return MISSED_KINDS.find((kind) => missed.has(kind));
  }
}
