/** One transfer, with a fault at a chosen step of its commit. */
import type { ClusterSettings } from '../cluster-settings.js';
import type { Scenario } from '../stage.js';
import { POWER_CUT_SCENARIOS } from './power-cut-scenarios.js';
import type { Reply } from './transaction-client.js';
import { sumOf } from './transfers.js';
import { isReplication, type TransactionStage, TransferStage } from './transfer-stage.js';

const LOCK_TIMEOUT_MS = 200;
const SINGLE: Partial<ClusterSettings> = {
  gateways: 2,
  storageNodes: 3,
  lateStorageNodes: 0,
  partitionCount: 8,
  consistency: 'QUORUM',
  storageSync: 'always',
  locks: { lockTimeoutMs: LOCK_TIMEOUT_MS, lockWaitMs: 600 },
};
const REPLICATED: Partial<ClusterSettings> = { ...SINGLE, replicas: 3 };
const FILLER = 'x'.repeat(1_024);
/** A few fillers push a record out of the backlog and the log. */
const SHORT_LOG = { checkpointBytes: 2 * FILLER.length, retentionBytes: 0, backlogBytes: 512 };

const STAGES: readonly TransactionStage[] = ['decided', 'prepared', 'draft'];
const VICTIMS = ['gateway', 'home', 'participant'] as const;

export const TRANSACTION_SCENARIOS: readonly Scenario[] = [
  {
    name: 'a-transaction-survives-a-crash-at-each-step',
    promise: 'a transfer is whole or absent, and leaves no lock, whichever process crashes at whichever step',
    seeds: 2 * STAGES.length * VICTIMS.length,
    settings: REPLICATED,
    run: (stage) => {
      const transfer = new TransferStage(stage);
      const { cluster, home, participant } = transfer;
      const victim = VICTIMS[stage.seed % VICTIMS.length];
      const step = STAGES[Math.floor((stage.seed - 1) / VICTIMS.length) % STAGES.length];
      transfer.begin();
      transfer.untilStage(step === 'decided' ? home : participant, step);
      // The second round gives the step's records time to reach the replicas.
      if (stage.seed > STAGES.length * VICTIMS.length) cluster.queue.runFor(1);
      cluster.crash(victim === 'gateway' ? 'gw1' : cluster.primaryOf(transfer[victim]), 'lost');
      cluster.queue.runFor(2_000);
      transfer.verify();
    },
  },
  {
    name: 'an-mget-sees-no-part-of-a-transaction',
    promise: 'an MGET that reads one account before a transfer and the other after it is repeated',
    seeds: 2,
    settings: REPLICATED,
    run: (stage) => {
      const transfer = new TransferStage(stage);
      const { cluster, home, participant } = transfer;
      const late = cluster.primaryOf(stage.seed % 2 === 0 ? home : participant);
      cluster.queue.runFor(200);
      cluster.network.interfere = ({ from, to }) => (from === 'gw2' && to === late ? { delayMs: 50 } : undefined);
      const { outcome, replies } = transfer.ask((onOutcome) => {
        transfer.client('gw2').command(['MGET', home, participant], onOutcome);
        cluster.queue.after(10, () => transfer.begin());
      });
      const sum = sumOf(replies.flat() as Reply[]);
      stage.demand(outcome === 'ok' && sum === 0, `the sum of the accounts is ${sum} in an MGET that was ${outcome}`);
      transfer.verify();
    },
  },
  {
    name: 'a-failover-keeps-a-transaction-whole',
    promise: 'a new primary has all changes of a transaction in its partition, or none',
    seeds: 3,
    settings: REPLICATED,
    run: (stage) => {
      const transfer = new TransferStage(stage, true);
      const { cluster } = transfer;
      const primary = cluster.primaryOf(transfer.home);
      const frames = new Map<string, number>();
      cluster.queue.runFor(50);
      // Each replica gets the first frames only, as many as the seed says.
      cluster.network.interfere = (passage) => {
        if (!isReplication(passage, primary)) return undefined;
        const count = (frames.get(passage.to) ?? 0) + 1;
        frames.set(passage.to, count);
        return { drop: count > stage.seed };
      };
      transfer.begin();
      cluster.queue.runFor(20);
      cluster.crash(primary);
      transfer.verify();
    },
  },
  {
    name: 'a-repeated-transaction-takes-effect-once',
    promise: 'a transaction whose primary crashes before the reply arrives succeeds, and is applied once',
    seeds: 4,
    settings: REPLICATED,
    run: (stage) => {
      const transfer = new TransferStage(stage, true);
      const { cluster } = transfer;
      const primary = cluster.primaryOf(transfer.home);
      // With an even seed, the replicas never get the first execution.
      cluster.network.interfere = (passage) => ({
        drop: passage.from === primary && (passage.to === 'gw1' || stage.seed % 2 === 0),
      });
      transfer.begin();
      cluster.queue.runFor(50);
      cluster.crash(primary);
      transfer.until(() => transfer.outcome === 'ok', 'the transfer does not succeed');
      transfer.verify();
    },
  },
  {
    name: 'the-decision-waits-for-all-prepares',
    promise: 'a transfer does not commit while only the primary of a participant has its prepared record',
    seeds: 3,
    settings: REPLICATED,
    run: (stage) => {
      const transfer = new TransferStage(stage);
      const { cluster, participant } = transfer;
      const primary = cluster.primaryOf(participant);
      cluster.network.interfere = (passage) => ({ drop: isReplication(passage, primary) });
      transfer.begin();
      transfer.untilStage(participant, 'prepared');
      cluster.queue.runFor(50);
      cluster.crash(primary);
      cluster.queue.runFor(1_000);
      transfer.verify();
    },
  },
  {
    name: 'a-participant-waits-for-the-decision',
    promise: 'a prepared transaction keeps its locks for as long as no gateway can finish it',
    seeds: 3,
    settings: { ...REPLICATED, maxPauseMs: 1_000 },
    run: (stage) => {
      const transfer = new TransferStage(stage);
      transfer.leaveInDoubt();
      stage.cluster.queue.runFor(4 * LOCK_TIMEOUT_MS);
      const read = transfer.ask((onOutcome) =>
        transfer.client('gw2').command(['GET', transfer.participant], onOutcome),
      );
      stage.demand(read.outcome !== 'ok', 'the account of a prepared transfer could be read');
      transfer.verify();
    },
  },
  {
    name: 'a-prepared-transaction-is-in-a-snapshot',
    promise: 'a replica that was rebuilt from a snapshot can become the primary and finish a transaction',
    seeds: 3,
    settings: { ...REPLICATED, storageNodes: 4, tuning: SHORT_LOG },
    run: (stage) => {
      const transfer = new TransferStage(stage);
      transfer.leaveInDoubt();
      for (const account of [transfer.participant, transfer.home]) {
        fillLog(transfer, account);
        transfer.movePrimary(account, transfer.nonOwnerOf(account));
      }
      transfer.verify();
    },
  },
  {
    name: 'a-prepared-transaction-moves-with-its-partition',
    promise: 'the new owners of both partitions finish a transaction',
    seeds: 3,
    settings: SINGLE,
    run: (stage) => {
      const transfer = new TransferStage(stage);
      transfer.leaveInDoubt();
      for (const account of [transfer.participant, transfer.home]) transfer.movePrimary(account, 'st3');
      transfer.verify();
    },
  },
  {
    name: 'a-prepared-transaction-is-in-a-checkpoint',
    promise: 'nodes that restart from checkpoints finish a transaction',
    seeds: 3,
    settings: { ...SINGLE, tuning: SHORT_LOG },
    run: (stage) => {
      const transfer = new TransferStage(stage);
      const { cluster } = transfer;
      transfer.leaveInDoubt();
      for (const account of [transfer.participant, transfer.home]) {
        fillLog(transfer, account);
        const node = cluster.machine(cluster.primaryOf(account));
        cluster.crash(node.name, 'lost');
        node.start();
      }
      transfer.verify();
    },
  },
  {
    name: 'watch-ends-with-its-epoch',
    promise: 'EXEC fails if a watched key changed while another node was its primary',
    seeds: 3,
    settings: REPLICATED,
    run: (stage) => {
      const transfer = new TransferStage(stage);
      const { home } = transfer;
      const primary = stage.cluster.primaryOf(home);
      const watcher = transfer.client('gw1');
      const watch = transfer.ask((onOutcome) => watcher.command(['WATCH', home], onOutcome));
      stage.demand(watch.outcome === 'ok', 'WATCH failed');
      transfer.movePrimary(home, 'st3');
      transfer.repeat(['SET', home, 'changed']);
      transfer.movePrimary(home, primary);
      stage.cluster.queue.runFor(100);
      transfer.ask((onOutcome) => watcher.multi([['SET', home, 'stale']], onOutcome));
      stage.demand(
        transfer.repeat(['GET', home])[0] === 'changed',
        'EXEC succeeded although its watched key had changed',
      );
    },
  },
  ...POWER_CUT_SCENARIOS,
];

/** Writes to the account's partition until checkpoints have replaced its earlier records. */
function fillLog(transfer: TransferStage, account: string): void {
  for (let i = 0; i < 12; i++) transfer.repeat(['SET', `{${account}}filler`, FILLER]);
  transfer.cluster.queue.runFor(300);
}
