/**
 * Lets a client in a cluster have several scripts in flight. A script may turn out to need other partitions, and must then
 * still take effect before the client's later commands. So only scripts for the same node may follow it, because that node
 * defers them unless the earlier one ends at once. See docs/internals/scripts.md.
 */
import type { NodeLink } from '../../in-flight/node-link.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';

interface Pipeline {
  readonly link: NodeLink;
  scripts: number;
  /** Set once a script has been sent to a guessed partition. Only calls for that one may follow, because they stay behind it in a failover. */
  partition: number | undefined;
  /** The number of the client's latest command that has ended. */
  lastEnded: number;
}

export class ScriptPipelines {
  private readonly pipelines = new Map<GatewaySession, Pipeline>();

  /** Whether the client may send a script to this partition now. */
  accepts(session: GatewaySession, link: NodeLink | undefined, partition: number): boolean {
    const pipeline = this.pipelines.get(session);
    return pipeline === undefined || (pipeline.link === link && (pipeline.partition ?? partition) === partition);
  }

  add(session: GatewaySession, link: NodeLink, guessedPartition: number | undefined): void {
    let pipeline = this.pipelines.get(session);
    if (pipeline === undefined) {
      pipeline = { link, scripts: 0, partition: undefined, lastEnded: 0 };
      this.pipelines.set(session, pipeline);
    }
    pipeline.scripts++;
    pipeline.partition ??= guessedPartition;
    session.flow.isOrdered = true;
  }

  noteEnded(session: GatewaySession, commandNumber: number): void {
    const pipeline = session.flow.isOrdered ? this.pipelines.get(session) : undefined;
    if (pipeline !== undefined) pipeline.lastEnded = Math.max(pipeline.lastEnded, commandNumber);
  }

  /** Whether a later command than this one has ended, or may have run and waits to be repeated. */
  isPassed(session: GatewaySession, commandNumber: number): boolean {
    if (session.flow.hasDeferred((each) => 'sink' in each && each.sink.ticket?.isRepeated === true)) return true;
    return (this.pipelines.get(session)?.lastEnded ?? 0) > commandNumber;
  }

  /** Call this when a script has its reply. */
  remove(session: GatewaySession): void {
    const pipeline = this.pipelines.get(session);
    if (pipeline === undefined || --pipeline.scripts > 0) return;
    this.pipelines.delete(session);
    session.flow.isOrdered = false;
  }
}
