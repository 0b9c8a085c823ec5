/** A server that sends nothing for this long while replies are due counts as lost. */
const MAX_SILENCE_MS = 60_000;
/** The limit once the user has interrupted the command. A cutover must still outlast a failover. */
const MAX_INTERRUPTED_SILENCE_MS = 10_000;
const CHECK_INTERVAL_MS = 250;

export interface SilenceOptions {
  /** How long the server may send nothing while replies are due, in place of the default. */
  readonly maxSilenceMs?: number;
  /** The user's stop signal, which shortens that time. Pending replies are still awaited, because a command may have to clean up. */
  readonly interruption?: AbortSignal | undefined;
}

/** Reports a server that has been silent for too long. */
export class SilenceWatch {
  private silentMs = 0;
  private readonly timer: NodeJS.Timeout;

  constructor({ maxSilenceMs = MAX_SILENCE_MS, interruption }: SilenceOptions, onSilence: (problem: string) => void) {
    this.timer = setInterval(() => {
      const limitMs = Math.min(maxSilenceMs, interruption?.aborted === true ? MAX_INTERRUPTED_SILENCE_MS : Infinity);
      this.silentMs += CHECK_INTERVAL_MS;
      if (this.silentMs >= limitMs) onSilence(`no reply within ${limitMs / 1000} s`);
    }, CHECK_INTERVAL_MS);
  }

  noteData(): void {
    this.silentMs = 0;
  }

  stop(): void {
    clearInterval(this.timer);
  }
}
