/** Deliberate bugs in hot reads. Each names the scenario in which it must cause a stale read. */
import type { GatewayHost } from '#libs/hosts/gateway-host';
import type { StorageHost } from '#libs/hosts/storage-host';
import { decodeRevocations, encodeRevocations } from '#libs/protocol/wire';
import type { ClusterMutant } from '../cluster/cluster-mutants.js';

export interface HotMutant extends ClusterMutant {
  readonly scenario: string;
}

/** What a revocation returns if nothing has to be awaited. */
const NO_CELL = -1;

export const HOT_MUTANTS: readonly HotMutant[] = [
  {
    name: 'writes-before-revoked',
    description: 'revokes a key, but writes it without waiting for the gateways',
    scenario: 'a-write-waits-for-a-deaf-gateway',
    make: () => ({ storageNode: writesBeforeRevoked }),
  },
  {
    name: 'locks-without-revoking',
    description: 'locks and changes the keys of a transaction without revoking them',
    scenario: 'a-transaction-waits-for-a-deaf-gateway',
    make: () => ({ storageNode: locksWithoutRevoking }),
  },
  {
    name: 'lease-from-arrival',
    description: 'counts a lease from the arrival of its confirmation',
    scenario: 'a-late-confirmation-extends-no-lease',
    make: () => ({ gateway: countsFromArrival }),
  },
  {
    name: 'fills-after-revocation',
    description: 'keeps a granted reply that its revocation has overtaken',
    scenario: 'a-revocation-overtakes-its-grant',
    make: () => ({ gateway: fillsAfterRevocation }),
  },
  ...['one-replica', 'three-replicas'].map((factor): HotMutant => ({
    name: `stops-without-revoking-${factor}`,
    description: `gives up a partition with ${factor.replace('-', ' ')} without revoking it`,
    scenario: `a-drained-primary-revokes-first-with-${factor}`,
    make: () => ({ storageNode: stopsWithoutRevoking }),
  })),
  {
    name: 'forgets-earlier-leases',
    description: 'serves at once after a restart as a sole owner',
    scenario: 'leases-outlive-a-crashed-primary-with-one-replica',
    make: () => ({ storageNode: forgetsEarlierLeases }),
  },
];

function writesBeforeRevoked({ nodeStores: { leases } }: StorageHost): void {
  const revokeKey = leases.revokeKey.bind(leases);
  leases.revokeKey = (...key) => {
    revokeKey(...key);
    return NO_CELL;
  };
}

function locksWithoutRevoking({ nodeStores: { leases } }: StorageHost): void {
  leases.beforeChange = () => undefined;
}

function stopsWithoutRevoking({ nodeStores: { leases } }: StorageHost): void {
  leases.revoke = () => true;
}

function forgetsEarlierLeases({ nodeStores: { leases } }: StorageHost): void {
  leases.inherit = () => undefined;
}

function countsFromArrival(host: GatewayHost): void {
  const { hotReads } = host['parts'];
  const onRevocations = hotReads.onRevocations.bind(hotReads);
  hotReads.onRevocations = (link, frame) => {
    const revocations = decodeRevocations(frame);
    const askedAtMs = Math.floor(hotReads['parts'].clock.monotonicMs());
    const lease = revocations.lease && { ...revocations.lease, askedAtMs };
    onRevocations(link, encodeRevocations({ ...revocations, lease }));
  };
}

function fillsAfterRevocation(host: GatewayHost): void {
  const { hotReads, router } = host['parts'];
  const openMemory = hotReads['openMemory'].bind(hotReads);
  hotReads['openMemory'] = () => {
    const memory = openMemory();
    const { add } = Object.getPrototypeOf(memory.replies) as typeof memory.replies;
    memory.replies.add = (name, lease, ...rest) =>
      add.call(memory.replies, name, { ...lease, ordinal: router.operations.nextOrdinal() }, ...rest);
    return memory;
  };
}
