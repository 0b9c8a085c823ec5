/**
 * Sends refused processes the reason, so that it appears in their own logs. Also stops processes that were forgotten or
 * superseded. Layout of a note to a coordinator: kind (u8), length of the group id (u8), group id, reason. Texts are
 * UTF-8.
 */
import { encodeIdLost, encodeRefused, type Rollback } from '#libs/control/cluster';
import { utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import type { Bus, BusSubscription } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import { COORDINATOR_BOUNDS } from '../context/bounds.js';
import type { LimitedLog } from '../context/limited-log.js';

const KINDS = { REFUSED: 1, TO_END: 2, DISCARD: 3 } as const;
const HEAD_BYTES = 2;

export interface RefusalNote {
  readonly nodeId: string;
  readonly incarnation: number;
  /** Set only for a coordinator. */
  readonly raftId: number | undefined;
  readonly reason: string;
  readonly rollback?: Rollback | undefined;
  /** True if the process was a member and can never be one again, so it must exit. */
  readonly mustExit: boolean;
}

export class RefusalNotes {
  /** The reason for the leader's last refusal of this coordinator, or undefined if there was none. */
  last: string | undefined;
  private subscription: BusSubscription | undefined;

  constructor(
    private readonly bus: Bus,
    private readonly subjects: Subjects,
    private readonly log: LimitedLog,
  ) {}

  report(groupId: string, { nodeId, incarnation, raftId, reason, rollback, mustExit }: RefusalNote): void {
    if (raftId === undefined) {
      if (mustExit) this.bus.publish(this.subjects.idLost(nodeId), encodeIdLost({ incarnation }));
      else this.bus.publish(this.subjects.refused(nodeId), encodeRefused({ incarnation, reason, rollback }));
      return;
    }
    const id = utf8Bytes(groupId);
    const text = utf8Bytes(reason).subarray(0, COORDINATOR_BOUNDS.maxRefusalBytes);
    const note = new Uint8Array(HEAD_BYTES + id.length + text.length);
    note[0] = mustExit ? KINDS.TO_END : KINDS.REFUSED;
    note[1] = id.length;
    note.set(id, HEAD_BYTES);
    note.set(text, HEAD_BYTES + id.length);
    this.bus.publish(this.subjects.raftRefusal(raftId), note);
  }

  /** Asks an empty coordinator to leave its group, so that it can join the recovered one. */
  requestDiscard(raftId: number): void {
    this.bus.publish(this.subjects.raftRefusal(raftId), Uint8Array.of(KINDS.DISCARD, 0));
  }

  stop(): void {
    this.subscription?.unsubscribe();
  }

  /** Replaces an earlier subscription. `onMustExit` receives the id of the refusing group and the reason. */
  listen(raftId: number, onMustExit: (groupId: string, reason: string) => void, onDiscard: () => void): void {
    this.stop();
    this.subscription = this.bus.subscribe(this.subjects.raftRefusal(raftId), ({ payload }) => {
      if (payload.length < HEAD_BYTES) return;
      const [kind, idLength] = payload;
      if (kind === KINDS.DISCARD) return onDiscard();
      const textAt = HEAD_BYTES + idLength;
      if (payload.length < textAt || payload.length > textAt + COORDINATOR_BOUNDS.maxRefusalBytes) return;
      const reason = utf8Text(payload.subarray(textAt));
      this.last = reason;
      this.log.log('ERROR', 'RAFT', `the leader refuses this coordinator: ${reason}`);
      if (kind === KINDS.TO_END) onMustExit(utf8Text(payload.subarray(HEAD_BYTES, textAt)), reason);
    });
  }
}
