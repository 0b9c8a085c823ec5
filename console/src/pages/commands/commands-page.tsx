/** The command line. The gateway decides what the user may run, what needs a confirmation and what needs a connection. */
import { type ReactNode, use, useEffect, useEffectEvent, useRef } from 'react';
import type { Database } from '../../api/keys.js';
import { SessionContext } from '../../api/session.js';
import { useResource } from '../../api/use-resource.js';
import { utf8 } from '../../data/bytes.js';
import { counted } from '../../data/format.js';
import { useShared } from '../../data/shared-state.js';
import { BytesText, PREVIEW_BYTES } from '../../parts/bytes-text.js';
import { Failure } from '../../parts/feedback.js';
import { Dialog } from '../../parts/form.js';
import { placeOf, PlaceSelect, usePlace } from '../../parts/place-select.js';
import { commandsLink, pageLink, routeOf, useRoute } from '../../route.js';
import { CommandInput } from './command-input.js';
import {
  enqueue,
  isSamePlace,
  openQuestion,
  pendingLines,
  promptOf,
  type Question,
  readCommands,
  stopLines,
  unseenFailure,
  watchSelects,
} from './line-queue.js';
import { clearTranscript, type Entry, useTranscript } from './transcript.js';

export function CommandsPage(): ReactNode {
  const place = usePlace();
  const commands = useResource('commands', readCommands);
  const question = useShared(openQuestion);
  const { stores, first_store: firstStore } = use(SessionContext);
  // After a SELECT, the next line can arrive before the page has been rendered for the new address.
  const currentPlace = (): Database => placeOf(routeOf(location.hash), stores);
  const follow = useEffectEvent((from: Database, to: Database) => {
    if (isSamePlace(currentPlace(), from)) location.assign(commandsLink(to));
  });
  useEffect(() => watchSelects((from, to) => follow(from, to)), []);
  const run = (lines: readonly string[]): void => enqueue(lines, currentPlace(), firstStore);
  return (
    <>
      <div className="row toolbar">
        <PlaceSelect linkTo={commandsLink} />
        <button onClick={clearTranscript}>Clear</button>
        <StopButton />
      </div>
      <Failure error={commands.error}>
        <button onClick={commands.reload}>Try again</button>
      </Failure>
      <section className="card terminal" aria-label="Command line">
        <Transcript />
        <CommandInput prompt={promptOf(place)} commands={commands.data?.commands ?? []} onRun={run} />
      </section>
      {question && <Confirmation question={question} />}
    </>
  );
}

/** For the other pages: shows the commands that are still running, or that have failed since the user left. */
export function CommandsNotice(): ReactNode {
  const pending = useShared(pendingLines);
  const question = useShared(openQuestion);
  const failure = useShared(unseenFailure);
  const route = useRoute();
  return (
    (pending > 0 || failure !== undefined) && (
      <p role="status" className="notice">
        {failure} {pending > 0 && `${counted(pending, 'command')} left to run.`}{' '}
        {question && 'The next one needs your confirmation.'}{' '}
        <a href={pageLink('commands', route)}>Show the commands</a>
      </p>
    )
  );
}

/** The browser asks before a reload or a closed tab drops the waiting lines. */
export function useUnloadWarning(): void {
  useEffect(() => {
    const warn = (event: Event): void => void (pendingLines.value > 1 && event.preventDefault());
    addEventListener('beforeunload', warn);
    return () => removeEventListener('beforeunload', warn);
  }, []);
}

function StopButton(): ReactNode {
  const pending = useShared(pendingLines);
  return pending > 1 && <button onClick={stopLines}>Stop {counted(pending - 1, 'waiting command')}</button>;
}

function Confirmation({ question: { line, place, reason, answer } }: { readonly question: Question }): ReactNode {
  const isConfirmed = useRef(false);
  return (
    <Dialog
      title="Run this dangerous command?"
      place={place}
      confirm="Run"
      isDestructive
      action={async () => (isConfirmed.current = true)}
      onClose={() => answer(isConfirmed.current)}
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

function EntryLines({ entry: { command, outcome } }: { readonly entry: Entry }): ReactNode {
  const note = outcome === undefined ? 'Running…' : outcome.note;
  return (
    <div>
      {command && (
        <p>
          <code className="prompt">{command.prompt}</code>{' '}
          <BytesText bytes={utf8(command.line)} maxBytes={PREVIEW_BYTES} isValue />
        </p>
      )}
      {outcome && <pre className={outcome.isError ? 'bad' : undefined}>{outcome.text}</pre>}
      {note && <p className="muted">{note}</p>}
    </div>
  );
}
