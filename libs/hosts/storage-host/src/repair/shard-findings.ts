/**
 * Collects the findings for one shard, and reports them together in one log line and one event, because faults tend to
 * come in groups.
 */
import { encodeNodeNotice } from '#libs/control/cluster';
import type { Logger } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import type { StoragePorts } from '../context/storage-ports.js';
import type { StoreShards } from '../stores/store-shards.js';
import { losersOf, type Reason, type Verdict } from './compare-replicas.js';

export interface FindingsParts {
  readonly ports: StoragePorts;
  readonly subjects: Subjects;
  readonly nodeId: string;
}

const REASONS: Readonly<Record<Reason, string>> = {
  majority: 'the copy of most owners was taken',
  primary: "no copy had a majority, and the primary's was taken, which clients have read",
  readable: 'the copy was taken that reads',
};

const ADVICE =
  'a primary takes no large collections, values longer than a message and whole indexes from other owners: CLUSTER FAILOVER gives the partition to one of them, and CLUSTER REPAIR then heals this node';

export class ShardFindings {
  /** Node ids, in the order of the replicas in verdicts. */
  owners: readonly string[] = [];
  private healed = 0;
  private unhealed = 0;
  private readonly reasons = new Set<Reason>();
  /** The owners whose version lost. */
  private readonly wrong = new Set<string>();

  constructor(
    private readonly parts: FindingsParts,
    private readonly store: StoreShards,
    private readonly partition: number,
  ) {}

  add(verdict: Verdict, isHealed: boolean): void {
    if (isHealed) this.healed++;
    else this.unhealed++;
    this.reasons.add(verdict.reason);
    for (const owner of losersOf(verdict)) this.wrong.add(this.owners[owner]);
  }

  /** Records that this node's own memory is damaged in a way that other owners' entries cannot heal. */
  addSelf(): void {
    this.unhealed++;
    this.reasons.add('majority');
    this.wrong.add(this.owners[0]);
  }

  logFindings(): void {
    const { healed, unhealed, partition } = this;
    if (healed + unhealed === 0) return;
    const nodes = [...this.wrong].join(' ');
    const store = this.store.definition.name;
    const details = { store, partition, nodes, healed, unhealed };
    const why = [...this.reasons].map((reason) => REASONS[reason]).join('; ');
    this.log('WARN', `copies of entries differed between owners: ${why}`, details);
    if (unhealed > 0) this.log('ERROR', `copies of entries differ still: ${ADVICE}`, details);
    const { ports, subjects } = this.parts;
    const fields = { store, partition: `${partition}`, nodes, healed: `${healed}`, unhealed: `${unhealed}` };
    const notice = encodeNodeNotice('CopiesDiffered', ports.clock.wallMs(), fields);
    ports.control.publish(subjects.clusterEvent('CopiesDiffered'), notice);
  }

  private log(level: Parameters<Logger['log']>[0], message: string, details: Record<string, unknown>): void {
    const { ports, nodeId } = this.parts;
    ports.logger.log(level, 'REPLICATION', message, { nodeId, details });
  }
}
