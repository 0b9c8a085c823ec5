/** The command line. The gateway decides what the user may run, what needs a confirmation and what needs a connection. */
import { type ReactNode, use, useEffect, useRef, useState } from 'react';
import { type ApiError, get, hasCode, post, storePath } from '../../api/client.js';
import type { Database } from '../../api/keys.js';
import type { CommandDescription, CommandReply } from '../../api/replies.js';
import { SessionContext } from '../../api/session.js';
import { useResource } from '../../api/use-resource.js';
import { base64Of, type Bytes, decoded, latin1Of, shown, utf8 } from '../../data/bytes.js';
import { commandWords } from '../../data/command-words.js';
import { formatBytes } from '../../data/format.js';
import { helpText } from '../../data/help.js';
import { replyText } from '../../data/reply-text.js';
import { BytesText, PREVIEW_BYTES } from '../../parts/bytes-text.js';
import { Failure } from '../../parts/feedback.js';
import { Dialog } from '../../parts/form.js';
import { placeOf, PlaceSelect, usePlace } from '../../parts/place-select.js';
import { commandsLink, routeOf } from '../../route.js';
import { CommandInput } from './command-input.js';
import { beginEntry, clearTranscript, type Entry, type Outcome, useTranscript } from './transcript.js';

const HELP = /^(help|\?)$/i;
const NOT_RUN: Outcome = { text: '', note: 'Cancelled. Nothing was run.' };
const SKIPPED: Outcome = {
  text: '',
  note: 'Not run, because an earlier line was cancelled or refused, or was a SELECT that failed.',
};

interface Question {
  readonly line: string;
  readonly place: Database;
  readonly reason: string;
  readonly answer: (isConfirmed: boolean) => void;
}

const readCommands = (): Promise<{ commands: CommandDescription[] }> => get('commands');
const promptOf = ({ store, database }: Database): string => (database === 0 ? `${store}>` : `${store}[${database}]>`);

export function CommandsPage(): ReactNode {
  const place = usePlace();
  const commands = useResource('commands', readCommands);
  const [question, setQuestion] = useState<Question>();
  const runLine = useLineRunner(setQuestion, commands.data?.commands);
  return (
    <>
      <div className="row toolbar">
        <PlaceSelect linkTo={commandsLink} />
        <button onClick={clearTranscript}>Clear</button>
      </div>
      <Failure error={commands.error}>
        <button onClick={commands.reload}>Try again</button>
      </Failure>
      <section className="card terminal" aria-label="Command line">
        <Transcript />
        <CommandInput prompt={promptOf(place)} commands={commands.data?.commands ?? []} onRun={runLine} />
      </section>
      {question && <Confirmation question={question} onClose={() => setQuestion(undefined)} />}
    </>
  );
}

/** Lines run one after another, so a line that is typed ahead sees the effect of the earlier ones, also of a SELECT. */
function useLineRunner(
  ask: (question: Question) => void,
  commands: readonly CommandDescription[] | undefined,
): (line: string) => void {
  const { stores, first_store: firstStore } = use(SessionContext);
  // After a SELECT, the next line can arrive before the page has been rendered for the new address.
  const currentPlace = (): Database => placeOf(routeOf(location.hash), stores);
  const queue = useRef({ last: Promise.resolve<Database | undefined>(undefined), waiting: 0, isClosed: false });
  useEffect(() => () => void (queue.current.isClosed = true), []);
  /** Resolves with the place of the waiting lines, or with undefined if they might no longer do what was meant. */
  const run = async (line: string, at: Database | undefined): Promise<Database | undefined> => {
    const finish = beginEntry(promptOf(at ?? currentPlace()), line);
    const isSelect = /^["']?select\b/i.test(line);
    try {
      if (at === undefined) return void finish(SKIPPED);
      const words = commandWords(line);
      if (HELP.test(latin1Of(words[0]))) {
        finish({ text: helpText(words.slice(1).map(latin1Of), commands ?? (await readCommands()).commands) });
        return at;
      }
      const outcome = await send(words, at, false).catch(async (error: Error) => {
        if (!hasCode(error, 'NOT_CONFIRMED')) throw error;
        const isConfirmed =
          !queue.current.isClosed &&
          (await new Promise((answer) => ask({ line, place: at, reason: (error as ApiError).detail, answer })));
        return isConfirmed ? send(words, at, true) : NOT_RUN;
      });
      finish(outcome);
      if (outcome === NOT_RUN || (isSelect && outcome.text !== 'OK')) return undefined;
      if (!isSelect || queue.current.isClosed) return at;
      const selected = selectedPlace(words.slice(1).map(latin1Of), firstStore);
      location.assign(commandsLink(selected));
      return selected;
    } catch (error) {
      finish({ text: shown(utf8((error as Error).message)).text, isError: true });
      // After a refused MULTI, for example, the following lines would take effect one by one.
      return undefined;
    } finally {
      queue.current.waiting--;
    }
  };
  return (line) => {
    const { current } = queue;
    const previous = current.waiting++ === 0 ? Promise.resolve(currentPlace()) : current.last;
    // Leaving the page drops the waiting lines, so that none runs as the next user after a logout.
    current.last = previous.then((at) => (current.isClosed ? at : run(line, at)));
  };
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

function Confirmation({ question, onClose }: { readonly question: Question; readonly onClose: () => void }): ReactNode {
  const { line, place, reason, answer } = question;
  const isConfirmed = useRef(false);
  // Leaving the page cancels the command too.
  useEffect(() => () => answer(isConfirmed.current), [answer]);
  return (
    <Dialog
      title="Run this dangerous command?"
      place={place}
      confirm="Run"
      isDestructive
      action={async () => (isConfirmed.current = true)}
      onClose={onClose}
    >
      <p className="quoted">
        <code className="prompt">{promptOf(place)}</code> <BytesText bytes={utf8(line)} />
      </p>
      <p>{reason}</p>
    </Dialog>
  );
}

function Transcript(): ReactNode {
  const entries = useTranscript();
  const log = useRef<HTMLDivElement>(null);
  useEffect(() => void log.current?.scrollTo(0, log.current.scrollHeight), [entries]);
  return (
    <div ref={log} role="log" aria-label="Replies" className="transcript" tabIndex={0}>
      {entries.length === 0 && (
        <p className="muted">
          Type a Redis command, such as PING or SCAN 0, or help. A command runs with the rights of your user.
        </p>
      )}
      {entries.map((entry) => (
        <EntryLines key={entry.id} entry={entry} />
      ))}
    </div>
  );
}

function EntryLines({ entry: { prompt, line, outcome } }: { readonly entry: Entry }): ReactNode {
  const note = outcome === undefined ? 'Running…' : outcome.note;
  return (
    <div>
      <p>
        <code className="prompt">{prompt}</code> <BytesText bytes={utf8(line)} maxBytes={PREVIEW_BYTES} isValue />
      </p>
      {outcome && <pre className={outcome.isError ? 'bad' : undefined}>{outcome.text}</pre>}
      {note && <p className="muted">{note}</p>}
    </div>
  );
}
