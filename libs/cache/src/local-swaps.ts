/** Compare-and-swap for a server that has none. It is atomic only with respect to the writes of this process. */

interface KeyState {
  /** Settles when the last queued swap has ended. */
  tail: Promise<unknown>;
  writes: number;
}

export class LocalSwaps {
  private readonly keys = new Map<string, KeyState>();

  /** Call this before each write or delete, so that a swap that has already compared the key fails. */
  noteWrite(key: string): void {
    const state = this.keys.get(key);
    if (state !== undefined) state.writes++;
  }

  run(key: string, compare: () => Promise<boolean>, write: () => Promise<boolean>): Promise<boolean> {
    const state = this.keys.get(key) ?? { tail: Promise.resolve(), writes: 0 };
    const result = state.tail.then(async () => {
      const { writes } = state;
      return (await compare()) && state.writes === writes && write();
    });
    const forget = (): unknown => state.tail === tail && this.keys.delete(key);
    const tail: Promise<unknown> = result.then(forget, forget);
    state.tail = tail;
    this.keys.set(key, state);
    return result;
  }
}
