/** Forms that send a request, and the dialog that every change goes through. */
import { type ReactNode, type SubmitEvent, useEffect, useId, useRef, useState } from 'react';
import { hasCode } from '../api/client.js';
import type { Database } from '../api/keys.js';
import { followChange } from '../api/unattended.js';
import { inFormWords } from '../data/field-names.js';
import { Failure, Notices } from './feedback.js';

/** A dialog says that its request is overdue after this time. */
const OVERDUE_MS = 2000;

export const fieldText = (fields: FormData, name: string): string => String(fields.get(name) ?? '');

type SubmitHandler = (event: SubmitEvent<HTMLFormElement>) => void;

/** Passes the fields of a submitted form to `action`, instead of loading a page. */
export function withFields(action: (fields: FormData) => unknown): SubmitHandler {
  return (event) => {
    event.preventDefault();
    action(new FormData(event.currentTarget));
  };
}

interface Submission {
  readonly isBusy: boolean;
  readonly error: Error | undefined;
  readonly onSubmit: SubmitHandler;
}

/** Runs `action` with the form's fields, one submission at a time. */
export function useSubmission(action: (fields: FormData) => Promise<unknown>): Submission {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<Error>();
  const run = async (fields: FormData): Promise<void> => {
    setBusy(true);
    setError(undefined);
    await action(fields).catch(setError);
    setBusy(false);
  };
  return { isBusy, error, onSubmit: withFields((fields) => isBusy || run(fields)) };
}

interface DialogProps {
  readonly title: string;
  /** The store and the database that the action changes. */
  readonly place?: Database;
  /** The label of the button that confirms. */
  readonly confirm: string;
  /** The label of each field of the request, for the errors that name one. */
  readonly labels?: Readonly<Record<string, string>>;
  readonly isDestructive?: boolean;
  /** Whether the dialog can only be cancelled. */
  readonly isDisabled?: boolean;
  /** The dialog closes when the promise resolves, unless its value is `'keep-open'`. It shows a rejection as an error. */
  readonly action: (fields: FormData) => Promise<unknown>;
  readonly onClose: () => void;
  readonly children: ReactNode;
}

interface DialogOpenerProps<T> {
  readonly label: string;
  /** The dialog keeps the subject that it was opened with, whatever the page loads or its address becomes meanwhile. */
  readonly subject: T;
  readonly children: (subject: T, close: () => void) => ReactNode;
}

/** A button that opens a modal dialog. */
export function DialogOpener<T>({ label, subject, children }: DialogOpenerProps<T>): ReactNode {
  const [opened, setOpened] = useState<{ readonly subject: T }>();
  return (
    <>
      <button type="button" aria-haspopup="dialog" onClick={() => setOpened({ subject })}>
        {label}
      </button>
      {opened && children(opened.subject, () => setOpened(undefined))}
    </>
  );
}

/** A {@link DialogOpener} for a dialog whose content and action stay as they were when it opened. */
export function DialogButton({
  label,
  ...dialog
}: Omit<DialogProps, 'onClose'> & { readonly label: string }): ReactNode {
  return (
    <DialogOpener label={label} subject={dialog}>
      {(opened, close) => <Dialog {...opened} onClose={close} />}
    </DialogOpener>
  );
}

/** Without fields, Cancel has the focus, so pressing Enter twice changes nothing. */
export function Dialog(props: DialogProps): ReactNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  const pending = useRef<{ readonly title: string; readonly reply: Promise<unknown> }>(undefined);
  const { isBusy, error, onSubmit } = useSubmission(async (fields) => {
    const reply = props.action(fields).catch((failure: Error) => {
      throw hasCode(failure, 'INVALID_REQUEST') ? new Error(inFormWords(failure.message, props.labels ?? {})) : failure;
    });
    pending.current = { title: props.title, reply };
    const outcome = await reply.finally(() => (pending.current = undefined));
    if (outcome !== 'keep-open') return dialog.current?.close();
    // The next submission confirms a warning or a preview, so a repeated Enter or a double click must not make it.
    dialog.current?.focus({ preventScroll: true });
  });
  useEffect(() => dialog.current?.showModal(), []);
  useEffect(() => () => void (pending.current && followChange(pending.current.title, pending.current.reply)), []);
  // The outcome of a submission appears above the buttons, which are out of sight in a tall dialog.
  useEffect(() => (isBusy ? () => dialog.current?.scrollTo(0, dialog.current.scrollHeight) : undefined), [isBusy]);
  return (
    <dialog ref={dialog} aria-labelledby={titleId} onClose={props.onClose}>
      <form onSubmit={onSubmit}>
        <h2 id={titleId}>{props.title}</h2>
        {props.place && (
          <p className="muted">
            Store {props.place.store}
            {(props.place.store === 'default' || props.place.database > 0) && `, database ${props.place.database}`}
          </p>
        )}
        {props.children}
        <Failure error={error} />
        {isBusy && <Overdue />}
        <div className="row end">
          <button type="button" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
          <button
            className={props.isDestructive ? 'danger' : 'primary'}
            disabled={props.isDisabled}
            aria-disabled={isBusy}
            onClick={(event) => event.detail > 1 && event.preventDefault()}
          >
            {isBusy ? 'Working…' : props.confirm}
          </button>
        </div>
      </form>
    </dialog>
  );
}

function Overdue(): ReactNode {
  const [isOverdue, setOverdue] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setOverdue(true), OVERDUE_MS);
    return () => clearTimeout(timer);
  }, []);
  return (
    isOverdue && <Notices texts={['There is no reply yet. Cancel stops the wait, but the change may still be made.']} />
  );
}
