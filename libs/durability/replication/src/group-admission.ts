/**
 * Checks with ownership and the host whether a group's records may be accepted, once per group and frame. All groups of
 * a frame are checked before any of it is applied, because one group that waits for the disk delays the whole frame.
 */
import { DecodeError } from '#libs/foundation/kernel';
import { REFUSAL_REASONS, type RefusalReason } from './acknowledgement.js';
import { denseIndex, denseLength } from './group.js';
import type { ReplicaHost, ReplicaOwnership } from './replica-side.js';

const ADMITTED = 0;
const UNSAVED = 255;

export class GroupAdmission {
  /** The number of groups in the frame so far. */
  private groups = 0;
  private frameNumber = 0;
  private readonly askedIn: Float64Array;
  private readonly askedEpochs: Uint32Array;
  private readonly answers: Uint8Array;
  /** The frame's groups whose verdict waits for the disk. */
  private readonly unsaved: number[] = [];

  constructor(
    groupCount: number,
    private readonly maxGroups: number,
    private readonly ownership: ReplicaOwnership,
    private readonly host: ReplicaHost,
  ) {
    this.askedIn = new Float64Array(denseLength(groupCount));
    this.askedEpochs = new Uint32Array(denseLength(groupCount));
    this.answers = new Uint8Array(denseLength(groupCount));
  }

  beginFrame(): void {
    this.frameNumber++;
    this.groups = 0;
    this.unsaved.length = 0;
  }

  /** Whether the frame must still wait for the disk. */
  get isWaiting(): boolean {
    return this.unsaved.some(
      (group) => this.ownership.admits(group, this.askedEpochs[denseIndex(group)]) === 'unsaved',
    );
  }

  /** Returns false if the verdict must wait for the disk. */
  ask(group: number, epoch: number): boolean {
    const at = denseIndex(group);
    const isKnown = this.askedIn[at] === this.frameNumber;
    if (!isKnown && ++this.groups > this.maxGroups) throw new DecodeError('too many groups in a frame');
    if (!isKnown || this.askedEpochs[at] !== epoch) {
      this.askedIn[at] = this.frameNumber;
      this.askedEpochs[at] = epoch;
      this.answers[at] = this.answerTo(group, epoch);
      if (this.answers[at] === UNSAVED) this.unsaved.push(group);
    }
    return this.answers[at] !== UNSAVED;
  }

  /** Returns why the group is refused in this frame, or undefined if it is accepted. Call {@link ask} first. */
  refusalOf(group: number): RefusalReason | undefined {
    const answer = this.answers[denseIndex(group)];
    return answer === ADMITTED ? undefined : (answer as RefusalReason);
  }

  private answerTo(group: number, epoch: number): number {
    const verdict = this.ownership.admits(group, epoch);
    if (verdict === 'unsaved') return UNSAVED;
    return verdict === 'refused' ? REFUSAL_REASONS.sealed : (this.host.refusalOf(group, epoch) ?? ADMITTED);
  }
}
