/** What a gateway asks other members on behalf of people: coordinators for events, storage nodes about the comparison of copies. */
import type { EventsRequest, RoutingTable } from '#libs/control/cluster';
import type { EventsOutcome, RepairView } from '#libs/commands';
import type { Bus } from '#libs/foundation/ports';
import type { RepairAsked } from '#libs/durability/replication';
import type { Subjects } from '#libs/protocol/wire';
import { ClusterHistory } from './cluster-history.js';
import { RepairAsker } from './repair-asker.js';

export interface ClusterQuestionsParts {
  readonly control: Bus;
  readonly data: Bus;
  readonly subjects: Subjects;
  /** The time changes while the gateway runs. */
  readonly options: { readonly requestTimeoutMs: number; readonly clusterId?: string };
  routing(): RoutingTable | undefined;
  /** Somebody has been told an answer. */
  onAnswered(): void;
}

export class ClusterQuestions {
  private readonly history: ClusterHistory;
  private readonly repairAsker: RepairAsker;

  constructor(private readonly parts: ClusterQuestionsParts) {
    const clusterId = (): string => parts.routing()?.table.clusterId ?? parts.options.clusterId ?? '';
    this.history = new ClusterHistory(parts.control, parts.subjects.events, parts.options, clusterId);
    this.repairAsker = new RepairAsker({ ...parts, timing: parts.options });
  }

  /** Under way. */
  get count(): number {
    return this.history.count + this.repairAsker.count;
  }

  /** Asks a coordinator for the events that it remembers; calls back once. */
  readonly events = (request: EventsRequest, onOutcome: (outcome: EventsOutcome) => void): void =>
    this.history.request(request, (outcome) => {
      onOutcome(outcome);
      this.parts.onAnswered();
    });

  /** Asks storage nodes how far they have compared copies, or to begin; calls back once. */
  readonly repairs = (begin: RepairAsked['begin'], onNodes: (nodes: readonly RepairView[]) => void): void =>
    this.repairAsker.ask(begin, (nodes) => {
      onNodes(nodes);
      this.parts.onAnswered();
    });
}
