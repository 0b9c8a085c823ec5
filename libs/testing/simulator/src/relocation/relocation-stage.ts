/** The steps from which scenarios about one relocation are built. It gathers all keys, with the empty prefix. */
import { DEFAULT_STORE_NAME } from '#libs/control/cluster';
import { latin1Text } from '#libs/foundation/kernel';
import { subjectsOf } from '#libs/protocol/wire';
import { get, set } from '../client-command.js';
import { CLUSTER_NAME } from '../cluster-settings.js';
import type { SimCluster } from '../sim-cluster.js';
import type { Stage } from '../stage.js';
import { replyConnectionOf } from '../transactions/reply-connection.js';
import { alterWords, findRemnant, placementOf } from './placement.js';

const SUBJECTS = subjectsOf(CLUSTER_NAME);

export class RelocationStage {
  readonly cluster: SimCluster;
  /** The empty prefix has the partition of the store's name. */
  readonly staying = DEFAULT_STORE_NAME;
  /** A key whose primary is another node after the switch. */
  readonly moving: string;

  /** The cluster must have formed. */
  constructor(private readonly stage: Stage) {
    this.cluster = stage.cluster;
    this.moving = stage.keyOf(this.cluster.primaryOf(this.staying) === 'st1' ? 'st2' : 'st1', 'moving');
    stage.demandOk(stage.ask(stage.client(), set(this.moving, 'first')), 'the first write');
  }

  get isPending(): boolean {
    return placementOf(this.cluster)?.pending !== undefined;
  }

  begin(gateway = 'gw1'): void {
    replyConnectionOf(this.stage.client(gateway)).send([alterWords([''])], () => undefined);
    this.until(() => this.isPending, 'the relocation does not begin');
  }

  /** Runs until gw1 requests the switch. That request is delayed, and no abort reaches the coordinator. */
  delaySwitch(delayMs: number): void {
    let requests = 0;
    this.cluster.network.interfere = ({ subject, payload }) =>
      subject === SUBJECTS.change && (requests > 0 || latin1Text(payload, 0, payload.length).includes('switch'))
        ? { delayMs, drop: ++requests > 1 }
        : undefined;
    this.until(() => requests > 0, 'the switch is not requested');
  }

  /** Makes a gateway send commands for moving keys, as it does when its hold has run out. */
  endHold(name: string): void {
    const { process, gateway } = this.cluster.machine(name);
    process?.enter(() => gateway?.['parts'].relocations['parts'].gate.release());
  }

  untilEnded(): void {
    this.until(() => !this.isPending, 'the relocation does not end');
  }

  until(condition: () => boolean, complaint: string): void {
    this.stage.demand(this.cluster.runUntil(condition), complaint);
  }

  /** Heals the network, and checks the value of the moving key, the outcome, and that no copy is left over. */
  verify(value: string, outcome: 'switched' | 'aborted'): void {
    const { cluster, stage } = this;
    cluster.network.healAll();
    this.untilEnded();
    this.until(() => cluster.isReady, 'the cluster does not recover');
    stage.demandOk(stage.ask(stage.client(), get(this.moving)), 'the last read', value);
    stage.demand(
      placementOf(cluster)?.switches === Number(outcome === 'switched'),
      `the relocation has not ${outcome}`,
    );
    stage.demand(
      cluster.runUntil(() => findRemnant(cluster) === undefined, 2_000),
      findRemnant(cluster) ?? '',
    );
  }
}
