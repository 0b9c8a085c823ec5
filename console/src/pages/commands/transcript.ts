/** The commands of this tab with their replies, and the history of lines. Both outlast a visit to another page. */
import { useSyncExternalStore } from 'react';
import { browserStorage } from '../../data/storage.js';

const MAX_ENTRIES = 100;
/** Older entries are dropped while the replies have more characters than this, so the page stays responsive. */
const MAX_TRANSCRIPT_CHARS = 1_000_000;
const MAX_HISTORY_LINES = 200;
const MAX_STORED_LINE_CHARS = 4096;
const STORAGE_KEY = 'hypercache-history';
/** Lines that may hold a password are kept in memory only. */
const SECRET = /\b(?:auth2?|hello|setuser|config\W+set)\b/i;

export interface Outcome {
  readonly text: string;
  readonly isError?: boolean;
  readonly note?: string;
}

export interface Entry {
  readonly id: number;
  readonly prompt: string;
  readonly line: string;
  /** Undefined while the command runs. */
  readonly outcome?: Outcome;
}

let entries: readonly Entry[] = [];
let lastId = 0;
let history: readonly string[] = browserStorage('session')?.getItem(STORAGE_KEY)?.split('\n').filter(Boolean) ?? [];
const listeners = new Set<() => void>();

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

function update(next: readonly Entry[]): void {
  let chars = 0;
  const oldest = next.findLastIndex(({ outcome }) => (chars += outcome?.text.length ?? 0) > MAX_TRANSCRIPT_CHARS);
  entries = next.slice(Math.max(0, oldest)).slice(-MAX_ENTRIES);
  for (const listener of listeners) listener();
}

export const useTranscript = (): readonly Entry[] => useSyncExternalStore(subscribe, () => entries);
export const clearTranscript = (): void => update([]);

/** Returns the function that adds the outcome. */
export function beginEntry(prompt: string, line: string): (outcome: Outcome) => void {
  const id = ++lastId;
  update([...entries, { id, prompt, line }]);
  return (outcome) => update(entries.map((entry) => (entry.id === id ? { ...entry, outcome } : entry)));
}

/** Oldest first. */
export const historyLines = (): readonly string[] => history;

export function addToHistory(line: string): void {
  history = [...history.filter((each) => each !== line), line].slice(-MAX_HISTORY_LINES);
  const stored = history.filter(
    (each) => each.length <= MAX_STORED_LINE_CHARS && !each.includes('\n') && !SECRET.test(each),
  );
  browserStorage('session')?.setItem(STORAGE_KEY, stored.join('\n'));
}

/** Call this at the end of a login, so that the next user of the tab sees nothing of it. */
export function forgetCommands(): void {
  history = [];
  browserStorage('session')?.removeItem(STORAGE_KEY);
  clearTranscript();
}
