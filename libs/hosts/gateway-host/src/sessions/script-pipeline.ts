/**
 * The scripts that a client in a cluster has in flight. A script may turn out to need other partitions, and must then
 * still take effect before the client's later commands. So only scripts for the same node may follow it, because that node
 * defers them unless the earlier one ends at once. See docs/internals/scripts.md.
 */
export class ScriptPipeline {
  count = 0;
  /** Set once a script has been sent to a guessed partition. Only calls for that one may follow, because they stay behind it in a failover. */
  partition: number | undefined = undefined;
  /** The number of the client's latest command that has ended. */
  lastEnded = 0;

  constructor(private readonly link: object) {}

  /** Whether the client may send a script to this partition now. */
  accepts(link: object | undefined, partition: number): boolean {
    return this.link === link && (this.partition ?? partition) === partition;
  }

  noteEnded(commandNumber: number): void {
    this.lastEnded = Math.max(this.lastEnded, commandNumber);
  }
}
