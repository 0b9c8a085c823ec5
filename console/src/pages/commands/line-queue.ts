/**
 * Runs the lines of the command line one after another, so a line that is typed ahead sees the effect of the earlier
 * ones, also of a SELECT. The lines continue while another page is open.
 */
import { type ApiError, get, hasCode, post, storePath } from '../../api/client.js';
import type { Database } from '../../api/keys.js';
import type { CommandDescription, CommandReply } from '../../api/replies.js';
import { base64Of, type Bytes, decoded, latin1Of, shown, utf8 } from '../../data/bytes.js';
import { commandWords } from '../../data/command-words.js';
import { formatBytes } from '../../data/format.js';
import { helpText } from '../../data/help.js';
import { PasteReport } from '../../data/paste-report.js';
import { replyText } from '../../data/reply-text.js';
import { SharedState } from '../../data/shared-state.js';
import { addSummary, beginEntry, type Outcome } from './transcript.js';

const HELP = /^(help|\?)$/i;
const NOT_RUN: Outcome = { text: '', note: 'Cancelled. Nothing was run.' };
const STOPPED: Outcome = { text: '', note: 'Not run, because you stopped the waiting commands.' };
const SKIPPED: Outcome = {
  text: '',
  note: 'Not run, because an earlier line was cancelled or refused, or was a SELECT that failed.',
};

export interface Question {
  readonly line: string;
  readonly place: Database;
  readonly reason: string;
  readonly answer: (isConfirmed: boolean) => void;
}

/** The lines that were entered together. */
interface Batch {
  readonly lines: readonly string[];
  readonly firstStore: string;
  readonly report: PasteReport;
  place: Database;
  /** If set, the remaining lines get this outcome instead of running. */
  skip?: Outcome;
}

/** The first one is running. */
let batches: Batch[] = [];
let onSelect: ((from: Database, to: Database) => void) | undefined;

/** The number of lines that have not ended. */
export const pendingLines = new SharedState(0);
export const openQuestion = new SharedState<Question | undefined>(undefined);
/** Counts the times that the queue has become empty. */
export const drainedQueues = new SharedState(0);
/** Describes a failure that happened while another page was open. */
export const unseenFailure = new SharedState<string | undefined>(undefined);

export const readCommands = (): Promise<{ commands: CommandDescription[] }> => get('commands');
export const promptOf = ({ store, database }: Database): string =>
  database === 0 ? `${store}>` : `${store}[${database}]>`;
export const isSamePlace = (a: Database, b: Database): boolean => a.store === b.store && a.database === b.database;

/** The command line calls this while it is open. Returns the function that ends the subscription. */
export function watchSelects(listener: typeof onSelect): () => void {
  onSelect = listener;
  unseenFailure.set(undefined);
  return () => void (onSelect = undefined);
}

export function enqueue(lines: readonly string[], place: Database, firstStore: string): void {
  if (lines.length === 0) return;
  batches.push({ lines, place, firstStore, report: new PasteReport(lines.length), skip: batches.at(-1)?.skip });
  pendingLines.set(pendingLines.value + lines.length);
  if (batches.length === 1) void drain(batches);
}

/** A line that has been sent still ends. */
export function stopLines(): void {
  skipWaiting(STOPPED);
  openQuestion.value?.answer(false);
}

/** Call this at the end of a login, so that no line runs as the next user. */
export function dropLines(): void {
  stopLines();
  batches = [];
  pendingLines.set(0);
  unseenFailure.set(undefined);
}

function skipWaiting(outcome: Outcome): void {
  for (const batch of batches) batch.skip ??= outcome;
}

async function drain(own: Batch[]): Promise<void> {
  for (; own.length > 0; own.shift()) {
    const [batch] = own;
    const { lines, report } = batch;
    for (const line of lines) {
      const finish = beginEntry(promptOf(batch.place), line);
      const { outcome, endsQueue, selected } = batch.skip ? { outcome: batch.skip } : await run(line, batch);
      if (own !== batches) return;
      finish(outcome);
      if (endsQueue) skipWaiting(SKIPPED);
      if (selected) select(batch.place, selected);
      if (outcome.isError) report.fail(line, outcome.text);
      else if ([NOT_RUN, STOPPED, SKIPPED].includes(outcome)) report.skip(line);
      else report.succeed();
      pendingLines.set(pendingLines.value - 1);
    }
    if (lines.length > 1) addSummary({ text: report.text, isError: report.hasProblems });
    if (report.hasProblems && onSelect === undefined) unseenFailure.set(report.headline);
  }
  drainedQueues.set(drainedQueues.value + 1);
}

/** Lines that were entered for another place stay there. */
function select(from: Database, to: Database): void {
  for (const batch of batches) if (isSamePlace(batch.place, from)) batch.place = to;
  onSelect?.(from, to);
}

interface Result {
  readonly outcome: Outcome;
  /** Whether the waiting lines might no longer do what was meant. */
  readonly endsQueue?: boolean;
  readonly selected?: Database;
}

async function run(line: string, batch: Batch): Promise<Result> {
  const { place, firstStore } = batch;
  try {
    const words = commandWords(line);
    const name = latin1Of(words[0]);
    const operands = (): string[] => words.slice(1).map(latin1Of);
    if (HELP.test(name)) return { outcome: { text: helpText(operands(), (await readCommands()).commands) } };
    const outcome = await send(words, place, false).catch(async (error: Error) => {
      if (!hasCode(error, 'NOT_CONFIRMED')) throw error;
      const isConfirmed = !batch.skip && (await ask({ line, place, reason: (error as ApiError).detail }));
      return isConfirmed ? send(words, place, true) : NOT_RUN;
    });
    if (name.toUpperCase() !== 'SELECT') return { outcome, endsQueue: outcome === NOT_RUN };
    return outcome.text === 'OK'
      ? { outcome, selected: selectedPlace(operands(), firstStore) }
      : { outcome, endsQueue: true };
  } catch (error) {
    // After a refused MULTI, for example, the following lines would take effect one by one.
    return { outcome: { text: shown(utf8((error as Error).message)).text, isError: true }, endsQueue: true };
  }
}

async function ask(question: Omit<Question, 'answer'>): Promise<boolean> {
  const isConfirmed = await new Promise<boolean>((answer) => openQuestion.set({ ...question, answer }));
  openQuestion.set(undefined);
  return isConfirmed;
}

function selectedPlace([name, database = '0']: readonly string[], firstStore: string): Database {
  return /^\d+$/.test(name)
    ? { store: firstStore, database: Number(name) }
    : { store: name, database: Number(database) };
}

async function send(words: readonly Bytes[], { store, database }: Database, confirmed: boolean): Promise<Outcome> {
  const json = { arguments: words.map(base64Of), encoding: 'base64', confirmed };
  const { resp, encoding, length } = await post<CommandReply>(`${storePath(store)}/command`, json, {
    query: { database },
    isLong: true,
  });
  const reply = decoded(resp, encoding);
  const note =
    reply.length < length
      ? `Only the first ${formatBytes(reply.length)} of ${formatBytes(length)} are shown.`
      : undefined;
  return { text: replyText(reply), isError: latin1Of(reply.subarray(0, 1)) === '-', note };
}
