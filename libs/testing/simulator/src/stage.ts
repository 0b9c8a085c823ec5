/** The framework for scenarios: a small cluster, actions on it, and a final check of the history. */
import type { CommandResult, ClientCommand } from './client-command.js';
import { type ClusterSettings, pauseLimitsOf } from './cluster-settings.js';
import type { SimClient } from './sim-client.js';
import { SimCluster } from './sim-cluster.js';
import { HEALTHY_SABOTAGE, type Sabotage } from './sim-machine.js';

const SETTINGS: Partial<ClusterSettings> = { storageNodes: 2, lateStorageNodes: 1, gateways: 1, partitionCount: 16 };
export interface Scenario {
  readonly name: string;
  readonly promise: string;
  /** The number of seeds to run, because most scenarios depend on timing. */
  readonly seeds: number;
  /** Overrides the default cluster settings. */
  readonly settings?: Partial<ClusterSettings>;
  readonly run: (stage: Stage) => void;
}

/** A command that waits for a failover may take `limits.max_pause_ms` longer. Its client checks that it had that reason. */
const ANSWER_LIMIT_MS = 2_000;
const MAX_TRIED_KEYS = 100_000;

/** A cluster with the actions that scenarios use. */
export class Stage {
  readonly cluster: SimCluster;

  constructor(
    readonly seed: number,
    settings: Partial<ClusterSettings> = {},
    sabotage: Sabotage = HEALTHY_SABOTAGE,
  ) {
    this.cluster = new SimCluster({ seed, settings, sabotage });
  }

  form(): void {
    this.cluster.startAll();
    this.demand(
      this.cluster.runUntil(() => this.cluster.isReady),
      'no cluster was formed',
    );
  }

  client(gateway = 'gw1'): SimClient {
    const client = this.cluster.connect(gateway);
    if (client === undefined) throw new Error(`${gateway} is down`);
    return client;
  }

  /** Sends one command and runs until its reply arrives. */
  ask(client: SimClient, command: ClientCommand): CommandResult {
    return this.submit(client, command).wait();
  }

  /** Sends one command. `wait` runs until its reply arrives. */
  submit(client: SimClient, command: ClientCommand): { wait(): CommandResult } {
    for (const { key } of command.steps) this.cluster.keys.add(key);
    let result: CommandResult | undefined;
    client.send([command], (given) => (result = given));
    const { maxPauseMs } = pauseLimitsOf(this.cluster.settings);
    const wait = (): CommandResult => {
      this.demand(
        this.cluster.runUntil(() => result !== undefined, ANSWER_LIMIT_MS + maxPauseMs),
        `${command.words.join(' ')}: no reply`,
      );
      return result ?? { outcome: 'unknown', answers: [], finding: undefined };
    };
    return { wait };
  }

  demand(condition: boolean, complaint: string): void {
    if (!condition) this.cluster.find(complaint);
  }

  demandOk(result: CommandResult, what: string, answer?: string | number | null): void {
    this.demand(result.outcome === 'ok', `${what}: ${result.outcome}`);
    if (answer === undefined) return;
    this.demand(result.answers[0] === answer, `${what}: ${String(result.answers[0])} instead of ${String(answer)}`);
  }

  /** Returns a key that the node serves as primary. */
  keyOf(node: string, prefix = 'k'): string {
    for (let i = 0; i < MAX_TRIED_KEYS; i++)
      if (this.cluster.primaryOf(`${prefix}${i}`) === node) return `${prefix}${i}`;
    throw new Error(`${node} is the primary of no key`);
  }

  /** Checks that every key's history is linearizable. */
  verify(): readonly string[] {
    for (const violation of this.cluster.verify().violations) this.cluster.find(violation);
    return this.cluster.findings;
  }
}

/** Runs a scenario and returns the findings of all its seeds. */
export function runScenario({ run, seeds, settings }: Scenario, sabotage?: Sabotage): readonly string[] {
  const findings: string[] = [];
  for (let seed = 1; seed <= seeds; seed++) {
    const stage = new Stage(seed, { ...SETTINGS, ...settings }, sabotage);
    run(stage);
    findings.push(...stage.verify().map((finding) => `seed ${seed}: ${finding}`));
  }
  return findings;
}
