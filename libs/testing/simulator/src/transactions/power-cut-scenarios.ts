/** A power cut of all machines during transfers, with logs that are synced once a second. */
import type { ClusterSettings } from '../cluster-settings.js';
import type { SimRng } from '../sim-rng.js';
import type { Scenario, Stage } from '../stage.js';
import { type TransactionStage, TransferStage } from './transfer-stage.js';
import { sumOf, transferCommands } from './transfers.js';

const SINGLE: Partial<ClusterSettings> = {
  gateways: 2,
  storageNodes: 3,
  lateStorageNodes: 0,
  partitionCount: 8,
  consistency: 'QUORUM',
  storageSync: 'everysec',
  locks: { lockTimeoutMs: 200, lockWaitMs: 600 },
};
/** Partitions that have the same owners share their logs, and would lose the same moment. */
const REPLICATED: Partial<ClusterSettings> = { ...SINGLE, replicas: 3, storageNodes: 6 };
const ACCOUNTS = Array.from({ length: 24 }, (_, i) => `account${i}`);
const CLIENTS = 4;
const MAX_AMOUNT = 1_000_000;
const MAX_SYNC_MS = 20;
/** Much longer than a failover and a recovery. */
const SLOW_SYNC_MS = 2_000;
const STEPS = ['prepare', 'failover', 'resolve', 'commit'] as const;

export const POWER_CUT_SCENARIOS: readonly Scenario[] = [
  {
    name: 'each-step-of-a-commit-waits-for-syncs',
    promise:
      'a transfer does not continue while only one of three owners has synced its last step, but other writes do',
    seeds: STEPS.length,
    settings: { ...SINGLE, replicas: 3 },
    run: (stage) => {
      const transfer = new TransferStage(stage);
      const { cluster, home, participant } = transfer;
      const step = STEPS[stage.seed - 1];
      const has = (account: string, state: TransactionStage): boolean =>
        transfer.has(cluster.primaryOf(account), account, state);
      transfer.begin();
      transfer.untilStage(participant, 'prepared');
      if (step !== 'prepare') transfer.untilStage(home, 'decided');
      if (step === 'resolve') transfer.until(() => !has(participant, 'prepared'), 'the transfer is never resolved');
      const fast = cluster.primaryOf(home);
      const slow = cluster.of('storage-node').filter(({ name }) => name !== fast);
      for (const { storage } of slow) storage.extraMs = (operation) => (operation === 'sync' ? SLOW_SYNC_MS : 0);
      const endMs = cluster.queue.nowMs + 0.9 * SLOW_SYNC_MS;
      cluster.queue.runFor(20);
      if (step === 'failover') cluster.crash(fast);
      transfer.repeat(['SET', `{${home}}other`, 'x']);
      stage.demand(cluster.queue.nowMs < endMs, 'a write to one partition waits for syncs');
      cluster.queue.runFor(Math.max(0, endMs - cluster.queue.nowMs));
      const isInDoubt = transfer.outcome !== 'ok' && has(participant, 'prepared');
      const isUndecided = transfer.outcome !== 'ok' && !has(home, 'decided');
      const waits = { prepare: isUndecided, commit: isInDoubt, failover: isInDoubt, resolve: has(home, 'decided') };
      stage.demand(waits[step], `${step} does not wait for syncs`);
      for (const { storage } of slow) storage.extraMs = () => 0;
      transfer.verify();
    },
  },
  {
    name: 'a-power-cut-keeps-transactions-whole',
    promise: 'each transfer is whole or absent after all machines have lost power',
    seeds: 20,
    settings: REPLICATED,
    run: (stage) => cutPower(stage, () => undefined),
  },
  {
    name: 'a-power-cut-after-a-failover-keeps-transactions-whole',
    promise: 'that holds while new primaries finish the transfers of a failed one',
    seeds: 20,
    settings: REPLICATED,
    run: (stage) =>
      cutPower(stage, (transfer) => {
        const { cluster, home } = transfer;
        const failed = cluster.primaryOf(home);
        const partition = cluster.partitionOf(home);
        cluster.crash(failed, 'lost');
        const isServed = (): boolean =>
          cluster.machine(cluster.primaryOf(home)).storageNode?.ownership.isServing(partition) === true;
        stage.demand(cluster.runUntil(isServed), `no node takes over from ${failed}`);
      }),
  },
  {
    name: 'a-power-cut-keeps-transactions-of-sole-owners-whole',
    promise: 'that holds without replicas, also just after a partition has moved',
    seeds: 20,
    settings: SINGLE,
    run: (stage) => cutPower(stage, (transfer, load) => move(transfer, load, 'st3')),
  },
  {
    name: 'a-power-cut-after-a-move-keeps-transactions-whole',
    promise: 'that holds just after a partition with replicas has got a new owner',
    seeds: 20,
    settings: REPLICATED,
    run: (stage) => cutPower(stage, (transfer, load) => move(transfer, load, transfer.nonOwnerOf(transfer.home))),
  },
];

/** With an even seed, the transfers end first, so that their syncs do not cover the move. */
function move(transfer: TransferStage, load: Transfers, target: string): void {
  load.isOn = transfer.stage.seed % 2 === 1;
  transfer.cluster.queue.runFor(200);
  transfer.movePrimary(transfer.home, target);
}

/** Runs transfers, then `disturb`, and cuts the power soon after it. */
function cutPower(stage: Stage, disturb: (transfer: TransferStage, load: Transfers) => void): void {
  const transfer = new TransferStage(stage);
  const { cluster } = transfer;
  const rng = cluster.rng.fork('power cut');
  for (const { storage } of cluster.of('storage-node'))
    storage.extraMs = (operation) => (operation === 'sync' ? rng.between(0, MAX_SYNC_MS) : 0);
  const load = new Transfers(transfer, rng);
  stage.demand(
    cluster.runUntil(() => load.committed >= ACCOUNTS.length),
    'too few transfers commit',
  );
  disturb(transfer, load);
  if (load.isOn) cluster.queue.runFor(rng.between(0, 400) * rng.between(0, 1));
  load.isOn = false;
  for (const name of cluster.machines.keys()) cluster.crash(name, 'lost');
  stage.form();
  const balances = transfer.repeat(...ACCOUNTS.map((account) => ['INCRBY', account, '0']));
  stage.demand(sumOf(balances) === 0, `the sum of the accounts is ${sumOf(balances)}`);
  transfer.awaitAgreement(ACCOUNTS);
}

class Transfers {
  isOn = true;
  committed = 0;

  constructor(transfer: TransferStage, rng: SimRng) {
    for (let i = 0; i < CLIENTS; i++) {
      const client = transfer.client(i % 2 === 0 ? 'gw1' : 'gw2');
      const send = (): void => {
        if (!this.isOn) return;
        const commands = transferCommands(rng.pick(ACCOUNTS), rng.pick(ACCOUNTS), 1 + rng.below(MAX_AMOUNT));
        client.multi(commands, (outcome) => {
          if (outcome === 'ok') this.committed++;
          transfer.cluster.queue.after(1, send);
        });
      };
      send();
    }
  }
}
