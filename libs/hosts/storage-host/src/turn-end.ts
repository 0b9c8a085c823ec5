/** Ends a host's turns one after the other: what the end of one brings about makes another, however deep in it that is asked for. */
export class TurnEnd {
  private isRunning = false;
  private isDue = false;

  constructor(private readonly end: () => void) {}

  run(): void {
    this.isDue = true;
    if (this.isRunning) return;
    this.isRunning = true;
    try {
      while (this.isDue) {
        this.isDue = false;
        this.end();
      }
    } finally {
      this.isRunning = false;
    }
  }
}
