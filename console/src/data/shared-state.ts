/** State that belongs to the tab, so it outlasts the page that shows it. */
import { useSyncExternalStore } from 'react';

export class SharedState<T> {
  private readonly listeners = new Set<() => void>();

  constructor(private current: T) {}

  get value(): T {
    return this.current;
  }

  set(value: T): void {
    this.current = value;
    for (const listener of this.listeners) listener();
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  };
}

export function useShared<T>(state: SharedState<T>): T {
  return useSyncExternalStore(state.subscribe, () => state.value);
}
