/** Partitions share places, so that a connection costs the same however many there are: who shares one is careful in vain, and no more. */
const PLACES = 64;
const UNKNOWN = Infinity;

/**
 * Where a connection has written and read lately, so that it does not miss its own writes, nor reads what it writes later, although replicas
 * answer it. Positions are those of its commands.
 */
export class SessionReads {
  /** By place: the last write, and since when it is known to be answered; a replica that is younger than this has it. */
  private readonly writes = new Uint32Array(PLACES);
  private readonly answeredMs = new Float64Array(PLACES);
  /** By place: the last read that was sent to a replica. */
  private readonly reads = new Uint32Array(PLACES);
  private readonly isReading = new Uint8Array(PLACES);

  /** `lastPosition`: of a connection that has written before, anywhere. */
  constructor(lastPosition: number | undefined) {
    this.writes.fill(lastPosition ?? 0);
    this.answeredMs.fill(lastPosition === undefined ? -Infinity : UNKNOWN);
  }

  noteWrite(partition: number, position: number): void {
    const place = partition % PLACES;
    this.writes[place] = position;
    this.answeredMs[place] = UNKNOWN;
  }

  noteRead(partition: number, position: number): void {
    const place = partition % PLACES;
    this.reads[place] = position;
    this.isReading[place] = 1;
  }

  /**
   * Whether all that the connection has written there was answered before any state that a replica may show. `head`: the first command
   * without an answer. The first read behind a write finds out that it was answered, which it may have been just now.
   */
  hasSettled(partition: number, head: number, stalenessMs: number, nowMs: number): boolean {
    const place = partition % PLACES;
    if (this.answeredMs[place] !== UNKNOWN) return nowMs - this.answeredMs[place] > stalenessMs;
    if (isBefore(this.writes[place], head)) this.answeredMs[place] = nowMs;
    return false;
  }

  /** Whether a replica may still have to answer a read there. */
  awaitsRead(partition: number, head: number): boolean {
    const place = partition % PLACES;
    if (this.isReading[place] === 1 && isBefore(this.reads[place], head)) this.isReading[place] = 0;
    return this.isReading[place] === 1;
  }
}

/** Positions have 32 bits and start again from 0. */
function isBefore(position: number, head: number): boolean {
  return ((position - head) | 0) < 0;
}
