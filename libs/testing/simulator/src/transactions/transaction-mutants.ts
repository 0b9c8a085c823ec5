/** Deliberate bugs in transactions. Each names the scenario that must catch it. */
import type { GatewayHost } from '#libs/hosts/gateway-host';
import type { StorageHost } from '#libs/hosts/storage-host';
import { CONSISTENCY, consistencyFlags } from '#libs/protocol/wire';
import type { ClusterMutant } from '../cluster/cluster-mutants.js';
import { cutsJoinedRecords } from '../cluster/replication-bugs.js';

export interface TransactionMutant extends ClusterMutant {
  readonly scenario: string;
  /** The violation that the scenario must report. */
  readonly finding: RegExp;
}

export const TRANSACTION_MUTANTS: readonly TransactionMutant[] = [
  {
    name: 'record-cut',
    description: 'replicates the records of a transaction in separate frames',
    scenario: 'a-failover-keeps-a-transaction-whole',
    finding: /the sum of the accounts/,
    make: () => ({ storageNode: cutsJoinedRecords }),
  },
  {
    name: 'decides-early',
    description: 'decides before a majority has the prepared records',
    scenario: 'the-decision-waits-for-all-prepares',
    finding: /the sum of the accounts/,
    make: () => ({ gateway: decidesEarly }),
  },
  {
    name: 'prepare-not-copied',
    description: 'leaves prepared transactions out of checkpoints, snapshots and moves',
    scenario: 'a-prepared-transaction-is-in-a-snapshot',
    finding: /the sum of the accounts/,
    make: () => ({ storageNode: omitsPrepared }),
  },
  {
    name: 'aborts-alone',
    description: 'aborts a prepared transaction after the lock timeout, without asking its home',
    scenario: 'a-participant-waits-for-the-decision',
    finding: /could be read/,
    make: () => ({ storageNode: abortsAlone }),
  },
  {
    name: 'drops-commit',
    description: 'discards the prepared changes of a committed transaction',
    scenario: 'a-participant-waits-for-the-decision',
    finding: /the sum of the accounts/,
    make: () => ({ storageNode: dropsCommit }),
  },
  {
    name: 'watch-outlives-epoch',
    description: 'keeps the registrations of WATCH while another node is the primary',
    scenario: 'watch-ends-with-its-epoch',
    finding: /its watched key had changed/,
    make: () => ({ storageNode: ignoresEpochOfWatches }),
  },
  {
    name: 'forgets-replies',
    description: 'forgets the kept replies of transactions',
    scenario: 'a-repeated-transaction-takes-effect-once',
    finding: /the transfer was ok and moved 14/,
    make: () => ({ storageNode: forgetsReplies }),
  },
  {
    name: 'skips-read-check',
    description: 'accepts the shares of an MGET whatever the ages of their keys',
    scenario: 'an-mget-sees-no-part-of-a-transaction',
    finding: /the sum of the accounts/,
    make: () => ({ gateway: skipsReadCheck }),
  },
  {
    name: 'skips-syncs',
    description: 'answers the steps of a commit before a majority has synced them',
    scenario: 'a-power-cut-keeps-transactions-of-sole-owners-whole',
    finding: /the sum of the accounts/,
    make: () => ({ storageNode: skipsSyncs }),
  },
];

function skipsSyncs(host: StorageHost): void {
  const { transactions } = host['parts'].intake;
  const handle = transactions.handle.bind(transactions);
  transactions.handle = (call, request) => {
    const interruption = handle(call, request);
    call.syncNeed = 'none';
    return interruption;
  };
}

function skipsReadCheck(host: GatewayHost): void {
  host['parts'].checkedReads.reachesBack = () => true;
}

function forgetsReplies(host: StorageHost): void {
  host['parts'].intake.transactions['replies'].recall = () => true;
}

function decidesEarly(host: GatewayHost): void {
  const { sender } = host['parts'].crossPartition['parts'];
  const send = sender.send.bind(sender);
  const levelFlags = consistencyFlags(CONSISTENCY.one);
  sender.send = (fields, partition, request, onReply) =>
    send(request.kind === 'prepare' ? { ...fields, levelFlags } : fields, partition, request, onReply);
}

function omitsPrepared({ nodeStores }: StorageHost): void {
  const add = nodeStores.add.bind(nodeStores);
  nodeStores.add = (definition, hashSeed) => {
    add(definition, hashSeed);
    const transactions = nodeStores.byId.get(definition.id)?.transactions;
    if (transactions === undefined) return;
    const loggedIn = transactions.loggedIn.bind(transactions);
    transactions.loggedIn = (partition) => loggedIn(partition).filter(({ stage }) => stage !== 'prepared');
  };
}

function abortsAlone(host: StorageHost): void {
  const abandoned = host['parts'].intake.transactions['abandoned'];
  const checkLogged = abandoned['checkLogged'].bind(abandoned);
  abandoned['checkLogged'] = (store, logged, ownership, nowMs, extensionMs) => {
    const isDue = (abandoned['dueAtMs'].get(logged) ?? Infinity) <= nowMs;
    if (isDue && logged.stage === 'prepared') store.transactions.release(logged);
    else checkLogged(store, logged, ownership, nowMs, extensionMs);
  };
}

function dropsCommit(host: StorageHost): void {
  const protocol = host['parts'].intake.transactions['protocol'];
  const resolve = protocol.resolve.bind(protocol);
  protocol.resolve = (call, id) => resolve(call, id, false);
}

function ignoresEpochOfWatches(host: StorageHost): void {
  const { watches } = host['parts'].intake.transactions;
  const add = watches.add.bind(watches);
  const verdictOf = watches.verdictOf.bind(watches);
  watches.add = (key, ...rest) => add({ ...key, epoch: 0 }, ...rest);
  watches.verdictOf = (key, token) => verdictOf({ ...key, epoch: 0 }, token);
}
