/** A storage node's part in the recovery of lost coordinators: it reports its newest table, and fences the old ones. */
import { decodeSavedStateRequest, encodeSavedState } from '#libs/control/cluster';
import { GROUPS_PER_PARTITION } from '#libs/durability/replication';
import type { BusMessage } from '#libs/foundation/ports';
import type { ClusterMember } from '#libs/hosts/cluster-member';
import type { StoragePorts } from '../context/storage-ports.js';
import type { NodePersistence } from '../persistence/node-persistence.js';
import { openSeals } from '../persistence/seals.js';

interface SavedStateParts {
  readonly ports: StoragePorts;
  readonly member: ClusterMember;
  readonly persistence: NodePersistence | undefined;
}

/** Throws DecodeError. */
export function answerSavedState(
  { ports, member, persistence }: SavedStateParts,
  message: BusMessage,
  copiedAtMs: number | undefined,
): void {
  const { fence } = decodeSavedStateRequest(message.payload);
  const { replyTo } = message;
  if (replyTo === undefined) return;
  const answer = (fenceError?: Error): void => {
    const [current, saved] = [member.routing?.table, persistence?.table];
    const table = (saved?.tableVersion ?? 0) > (current?.tableVersion ?? 0) ? saved : current;
    const disk = persistence === undefined || table === undefined ? undefined : ports.disk;
    openSeals(disk, (table?.partitions.length ?? 0) * GROUPS_PER_PARTITION, (sealError, { stored }) => {
      const sealedEpoch = stored.reduce((highest, epoch) => Math.max(highest, epoch), 0);
      const problem = (fenceError ?? sealError)?.message ?? '';
      ports.control.publish(
        replyTo,
        encodeSavedState({ table, sealedEpoch, fence: member.fence, problem, copiedAtMs }),
      );
    });
  };
  member.fence = Math.max(member.fence, fence);
  if (fence === 0 || persistence === undefined) answer();
  else persistence.tables.saveFence(member.fence, answer);
}
