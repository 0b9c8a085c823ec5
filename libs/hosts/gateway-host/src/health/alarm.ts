/** An alarm considers this many observations, one per second. */
const WINDOW = 10;

/**
 * Turns observations into a state that does not flap. The alarm is raised once the last {@link WINDOW} observations add
 * up to a threshold, and cleared only when all of them are zero.
 */
export class Alarm {
  isRaised = false;
  private readonly recent = new Float64Array(WINDOW);
  private next = 0;

  constructor(private readonly thresholdSeconds: number) {}

  /** Records for how many seconds the fault was present since the last observation. */
  observe(seconds: number): void {
    this.recent[this.next] = seconds;
    this.next = (this.next + 1) % WINDOW;
    const total = this.recent.reduce((sum, each) => sum + each);
    this.isRaised = this.isRaised ? total > 0 : total >= this.thresholdSeconds;
  }
}
