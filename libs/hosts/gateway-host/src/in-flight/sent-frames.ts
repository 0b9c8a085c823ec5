/** A frame's number, and its neighbours while it is in a {@link SentFrames}. */
export interface ListedFrame<Frame> {
  sequence: number;
  older: Frame | undefined;
  newer: Frame | undefined;
}

/**
 * A link's unanswered frames, in the order in which they were sent. They form a linked list, because a Map that is emptied
 * after every request allocates a new table each time.
 */
export class SentFrames<Frame extends ListedFrame<Frame>> {
  size = 0;
  oldest: Frame | undefined = undefined;
  private newest: Frame | undefined = undefined;

  add(frame: Frame): void {
    frame.older = this.newest;
    if (this.newest === undefined) this.oldest = frame;
    else this.newest.newer = frame;
    this.newest = frame;
    this.size++;
  }

  /** Has no effect on a frame that is not in the list. */
  delete(frame: Frame): void {
    const { older, newer } = frame;
    if (older === undefined && frame !== this.oldest) return;
    if (older === undefined) this.oldest = newer;
    else older.newer = newer;
    if (newer === undefined) this.newest = older;
    else newer.older = older;
    frame.older = frame.newer = undefined;
    this.size--;
  }

  /** Searches from both ends, because a node asks for a recent frame, and a notice usually concerns the oldest. */
  get(sequence: number): Frame | undefined {
    let { oldest: first, newest: last } = this;
    for (; first !== undefined && last !== undefined; first = first.newer, last = last.older) {
      if (first.sequence === sequence) return first;
      if (last.sequence === sequence) return last;
    }
    return undefined;
  }

  toArray(): Frame[] {
    const frames: Frame[] = [];
    for (let frame = this.oldest; frame !== undefined; frame = frame.newer) frames.push(frame);
    return frames;
  }
}
