/** A cluster with two gateways. The client `reader` is at g1, and `writer` at g2. */
import { FRAME_TYPES, readFrameType } from '#libs/protocol/wire';
import { coordinatorRig } from '../transactions/coordinator-rig.support.spec.js';

export function hotRig({ store = {}, ...options } = {}) {
  const rig = coordinatorRig({ store: { consistency: 'quorum', ...store }, ...options });
  const { cluster, gateways } = rig;
  const reader = cluster.client('g1');
  const writer = cluster.client('g2');
  /** Returns the replies, and how many of the commands g1 has answered itself. */
  const read = (...commands: (string | string[])[]) => {
    const before = gateways[0].statistics.hotReads;
    const reply = reader.call(...commands);
    return { reply, hits: gateways[0].statistics.hotReads - before };
  };
  return {
    ...rig,
    reader,
    writer,
    read,
    /** Repeats each read until g1 answers it. */
    heat(...commands: (string | string[])[]): void {
      for (const command of commands) {
        for (let tries = 0; read(command).hits === 0; tries++) {
          if (tries === 200) throw new Error(`${String(command)} does not become hot`);
          cluster.advance(5);
        }
      }
    },
    /** Decides what happens to the frames of revocations and confirmations. Other messages are delivered. */
    onRevocations(fate: () => 'deliver' | 'drop' | 'keep'): void {
      cluster.network.rule = ({ subject, payload }) =>
        subject.includes('.re.') && readFrameType(payload) === FRAME_TYPES.REVOCATIONS ? fate() : 'deliver';
    },
  };
}
