/**
 * Applies the drawn episodes to the cluster, and heals each before the next. Between episodes, all members of the
 * cluster are running, and the newcomer has left it and owns no partitions.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ChaosCluster } from '../cluster/chaos-cluster.js';
import { dismissNewcomer } from '../cluster/dismiss-newcomer.js';
import { whenSettled } from '../cluster/settled.js';
import type { World } from '../world/world.js';
import { BUSIEST_NATS, type Episode, type Fault, type FaultKind, FOLLOWER, LEADER } from './fault.js';
import { INJECTORS } from './injectors.js';
import { describeEntry, type Journal, missedFaults } from './journal.js';
import { NotDone } from './scene.js';

/** Faults that can prevent a process from starting. */
const EXCUSES: readonly Fault['kind'][] = ['nats', 'partition', 'bus', 'disk'];
const START_FAILED = /^a start failed: /;

export class Nemesis {
  /** Failures that no fault excuses. */
  readonly findings: string[] = [];
  private readonly ending = new AbortController();

  constructor(
    private readonly cluster: ChaosCluster,
    private readonly world: World,
    private readonly journal: Journal,
    private readonly onEntry: (line: string) => void,
  ) {}

  /**
   * Runs episodes until the time is up, and then heals the active faults at once. With `awaitedKinds`, it ends earlier, as
   * soon as each of them has had its effect.
   */
  async run(episodes: Iterable<Episode>, durationMs: number, awaitedKinds?: readonly FaultKind[]): Promise<void> {
    const timer = setTimeout(() => this.ending.abort(), durationMs);
    for (const episode of episodes) {
      await this.lasting(episode.calmMs);
      if (this.ending.signal.aborted) break;
      await this.execute(episode);
      if (awaitedKinds !== undefined && missedFaults(awaitedKinds, this.journal).length === 0) break;
    }
    clearTimeout(timer);
  }

  /** Ends the run early. */
  end(): void {
    this.ending.abort();
  }

  private async execute(episode: Episode): Promise<void> {
    await Promise.all(episode.faults.map((fault) => this.inject(fault, episode)));
    if (!this.cluster.isProduction) await this.restore();
  }

  private async restore(): Promise<void> {
    try {
      const { storage, coordinators, gateways } = this.cluster.cast;
      await Promise.all([...coordinators, ...storage, ...gateways].map((id) => this.cluster.bringUp(id)));
      await dismissNewcomer(this.cluster);
      if (this.cluster.isProduction) await whenSettled(this.cluster);
    } catch (error) {
      this.findings.push(`not healed: ${(error as Error).message}`);
    }
  }

  /** Replaces a symbolic target by a process. Without a known leader, the first coordinator is used. */
  private async aimed(fault: Fault): Promise<Fault> {
    const [target] = fault.targets;
    if (target === BUSIEST_NATS) return { ...fault, targets: [await this.cluster.busiestNats()] };
    if (target !== LEADER && target !== FOLLOWER) return fault;
    const { coordinators } = this.cluster.cast;
    const leader = await this.cluster.ask((view) => view.leader()).catch(() => null);
    if (leader === null) this.findings.push('no leader was known between two faults');
    return {
      ...fault,
      targets: [coordinators.find((id) => (id === leader) === (target === LEADER)) ?? coordinators[0]],
    };
  }

  private async inject(planned: Fault, episode: Episode): Promise<void> {
    await this.lasting(planned.delayMs);
    const fault = await this.aimed(planned);
    const entry = this.journal.begin(fault);
    if (fault !== planned) entry.notes.push(planned.targets[0]);
    const note = (text: string): void => void entry.notes.push(text);
    const count = (effect: string, amount: number): void => {
      entry.effects[effect] = (entry.effects[effect] ?? 0) + amount;
    };
    const report = (finding: string): void => void this.findings.push(`${finding}\nFault: ${describeEntry(entry)}`);
    try {
      const heal = await INJECTORS[fault.kind](fault, {
        cluster: this.cluster,
        world: this.world,
        note,
        count,
        report,
      });
      await this.lasting(fault.lastsMs);
      await heal();
    } catch (error) {
      if (error instanceof NotDone) entry.spared = error.message;
      else this.findings.push(`not healed: ${describeEntry(entry)}: ${(error as Error).message}`);
    }
    // A production run has one fault at a time, so the recovery counts as part of it.
    if (this.cluster.isProduction) await this.restore();
    this.journal.healed(entry);
    this.onEntry(describeEntry(entry));
    if (episode.faults.some(({ kind }) => EXCUSES.includes(kind))) return;
    for (const text of entry.notes) if (START_FAILED.test(text)) this.findings.push(`${describeEntry(entry)}`);
  }

  /** Sleeps, but not beyond the end of the run. */
  private async lasting(ms: number): Promise<void> {
    await sleep(ms, undefined, { signal: this.ending.signal }).catch(() => undefined);
  }
}
