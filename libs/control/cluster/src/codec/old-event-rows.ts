/** Reads the form of MoveStarted that releases up to 0.8.0 wrote if the target replaces the source as an owner. */
import type { ByteReader } from '#libs/foundation/kernel';
import type { ClusterEvent } from '../state-machine/cluster-event.js';
import { EVENT_ROWS } from './event-fields.js';

export const OLD_MOVE_STARTED_CODE = 9;

export function readOldMoveStarted(reader: ByteReader): ClusterEvent {
  const { fields } = EVENT_ROWS.MoveStarted;
  const partition = fields.partition.read(reader);
  const source = fields.source.read(reader);
  const target = fields.target.read(reader);
  const requestId = fields.requestId.read(reader);
  return { type: 'MoveStarted', partition, source, target, replaces: source, requestId };
}
