/**
 * A storage node's part in a planned change of epochs. It saves the table and its seals while it still serves the present
 * epochs, so that the pause of clients includes no synced write. Nothing depends on this: a node that is not prepared makes the
 * same writes when the table is published.
 */
import type { BusMessage } from '#libs/foundation/ports';
import type { ClusterMember } from '#libs/hosts/cluster-member';
import type { NodeState } from '../context/node-state.js';
import type { StoragePorts } from '../context/storage-ports.js';
import type { NodePersistence } from '../persistence/node-persistence.js';
import type { NodeReplication } from '../replication/node-replication.js';

const PREPARED = new Uint8Array(0);

interface TablePreparationParts {
  readonly ports: StoragePorts;
  readonly state: NodeState;
  readonly member: ClusterMember;
  readonly persistence: NodePersistence | undefined;
}

/** Replies once both writes have ended, even if they failed. Throws DecodeError. */
export function prepareTable(
  { ports, state, member, persistence }: TablePreparationParts,
  replication: NodeReplication | undefined,
  { payload, replyTo }: BusMessage,
): void {
  if (replyTo === undefined) return;
  const routing = member.preview(payload);
  const reply = (): void => void ports.control.publish(replyTo, PREPARED);
  if (routing === undefined || replication === undefined || !state.isMember || !state.isListedIn(routing))
    return reply();
  if (persistence === undefined) return replication.prepare(routing, reply);
  let writes = 2;
  const onWritten = (): void => {
    if (--writes === 0) reply();
  };
  replication.prepare(routing, onWritten);
  persistence.tables.prepare(routing.table, onWritten);
}
