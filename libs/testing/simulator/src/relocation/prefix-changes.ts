/** Executes the steps that change the prefixes of the store `default`, one after another, and the faults that are aimed at them. */
import { DEFAULT_STORE_ID } from '#libs/control/cluster';
import { RespError } from '#libs/protocol/resp';
import { subjectsOf } from '#libs/protocol/wire';
import { CLUSTER_NAME, gatewayName } from '../cluster-settings.js';
import type { ClusterStep, RelocationPhase } from '../cluster/cluster-plan.js';
import type { SimCluster } from '../sim-cluster.js';
import type { SimMachine } from '../sim-machine.js';
import type { Passage } from '../sim-network.js';
import { replyConnectionOf } from '../transactions/reply-connection.js';
import { alterWords, placementOf } from './placement.js';

type Relocate = Extract<ClusterStep, { readonly kind: 'relocate' }>;

export const RELOCATION_COUNTS = {
  relocations: 'prefix switches',
  abortedRelocations: 'relocations aborted',
  aimedFaults: 'faults aimed at them',
  flushes: 'flushes',
} as const;

const SUBJECTS = subjectsOf(CLUSTER_NAME);
const ASK_AGAIN_MS = 100;

export class PrefixChanges {
  /** The first is being requested. */
  private wanted: Relocate[] = [];
  private aimed: Relocate | undefined;
  /** The ids of the relocations that committed tables have named. */
  private readonly begun = new Set<number>();
  private switches = 0;
  private aimedFaults = 0;
  private requests = 0;
  private isAsking = false;
  private isHealed = false;

  constructor(
    private readonly cluster: SimCluster,
    private readonly run: (step: ClusterStep) => void,
  ) {}

  get counts(): { relocations: number; abortedRelocations: number; aimedFaults: number } {
    const { switches, begun, aimedFaults } = this;
    return { relocations: switches, abortedRelocations: begun.size - switches, aimedFaults };
  }

  get isBusy(): boolean {
    return this.isAsking;
  }

  relocate(step: Relocate): void {
    if (step.together === undefined) return void (this.aimed = step);
    this.wanted.push(step);
    if (!this.isAsking) this.ask();
  }

  /** Prevents further faults. The current request is repeated until it succeeds. */
  heal(): void {
    this.isHealed = true;
    this.wanted = this.wanted.slice(0, 1);
  }

  onTurn({ storageNode }: SimMachine): void {
    const placement =
      this.requests === 0 && this.cluster.settings.gathersQueues !== true ? undefined : placementOf(this.cluster);
    if (placement === undefined) return;
    if (placement.switches > this.switches) this.onPhase('switched');
    this.switches = placement.switches;
    if (placement.pending === undefined) return;
    this.begun.add(placement.pending.id);
    this.onPhase('begun');
    if (storageNode?.stores.get(DEFAULT_STORE_ID)?.homes?.freeze !== undefined) this.onPhase('frozen');
  }

  onArrival({ subject, to }: Passage): void {
    const isPending = this.aimed !== undefined && placementOf(this.cluster)?.pending !== undefined;
    if (isPending && subject === SUBJECTS.syncLog(to)) this.onPhase('copied');
  }

  private onPhase(phase: RelocationPhase): void {
    if (this.aimed?.phase !== phase || this.isHealed) return;
    const { faults } = this.aimed;
    this.aimed = undefined;
    if (faults.length > 0) this.aimedFaults++;
    for (const fault of faults) this.cluster.queue.after(fault.atMs, () => this.isHealed || this.run(fault));
  }

  /** A request that was refused before its relocation began is repeated, through the next gateway. */
  private ask(): void {
    const { cluster } = this;
    const step = (this.aimed = this.wanted.at(0));
    this.isAsking = step !== undefined;
    if (step === undefined) return;
    const next = (): void => void cluster.queue.after(ASK_AGAIN_MS, () => this.ask());
    const client = cluster.connect(gatewayName(this.requests++ % cluster.settings.gateways));
    if (client === undefined) return next();
    const begunBefore = this.begun.size;
    replyConnectionOf(client).send([alterWords(step.together ?? [])], (reply) => {
      if (reply instanceof RespError) cluster.log.add('operator', 'INFO', 'GATEWAY', reply.message, {});
      if (reply === 'OK' || (this.begun.size > begunBefore && !this.isHealed)) this.wanted.shift();
      client.close();
      next();
    });
  }
}
