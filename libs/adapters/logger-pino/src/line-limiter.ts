import type { LogComponent, LogLevel } from '#libs/foundation/ports';

const WINDOW_MS = 1_000;

interface Window {
  readonly level: LogLevel;
  readonly component: LogComponent;
  written: number;
  dropped: number;
}

export type DroppedLines = Readonly<Pick<Window, 'level' | 'component' | 'dropped'>>;

/** Limits lines per second. Each level of each component has its own budget, so a noisy one cannot hide the others. */
export class LineLimiter {
  private readonly windows = new Map<string, Window>();
  private timer: NodeJS.Timeout | undefined;

  constructor(
    public linesPerSecond: number,
    private readonly onDropped: (lines: DroppedLines) => void,
  ) {}

  /** Counts a line, and returns whether it may be written. */
  take(level: LogLevel, component: LogComponent): boolean {
    const name = level + component;
    let window = this.windows.get(name);
    if (window === undefined) this.windows.set(name, (window = { level, component, written: 0, dropped: 0 }));
    this.timer ??= setTimeout(() => this.endWindow(), WINDOW_MS).unref();
    const isAllowed = window.written < this.linesPerSecond;
    if (isAllowed) window.written++;
    else window.dropped++;
    return isAllowed;
  }

  /** Reports the dropped lines and renews every budget. */
  endWindow(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    for (const window of this.windows.values()) if (window.dropped > 0) this.onDropped(window);
    this.windows.clear();
  }
}
