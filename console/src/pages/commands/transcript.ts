/** The commands of this tab with their replies, and the history of lines. Both outlast a visit to another page. */
import { SharedState, useShared } from '../../data/shared-state.js';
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
  /** The summary of a paste has no command. */
  readonly command?: { readonly prompt: string; readonly line: string };
  /** Undefined while the command runs. */
  readonly outcome?: Outcome;
}

const entries = new SharedState<readonly Entry[]>([]);
let lastId = 0;
let history: readonly string[] = browserStorage('session')?.getItem(STORAGE_KEY)?.split('\n').filter(Boolean) ?? [];

function update(next: readonly Entry[]): void {
  let chars = 0;
  const oldest = next.findLastIndex(({ outcome }) => (chars += outcome?.text.length ?? 0) > MAX_TRANSCRIPT_CHARS);
  entries.set(next.slice(Math.max(0, oldest)).slice(-MAX_ENTRIES));
}

export const useTranscript = (): readonly Entry[] => useShared(entries);
export const clearTranscript = (): void => update([]);

/** Returns the function that adds the outcome. */
export function beginEntry(prompt: string, line: string): (outcome: Outcome) => void {
  const id = ++lastId;
  update([...entries.value, { id, command: { prompt, line } }]);
  return (outcome) => update(entries.value.map((entry) => (entry.id === id ? { ...entry, outcome } : entry)));
}

export function addSummary(outcome: Outcome): void {
  update([...entries.value, { id: ++lastId, outcome }]);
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
