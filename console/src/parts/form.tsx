/** Forms that send a request, and the dialog that every change goes through. */
import { type ReactNode, type SubmitEvent, useEffect, useId, useRef, useState } from 'react';
import { Failure } from './feedback.js';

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
  /** The label of the button that confirms. */
  readonly confirm: string;
  readonly isDestructive?: boolean;
  /** Whether the dialog can only be cancelled. */
  readonly isDisabled?: boolean;
  /** The dialog closes when the promise resolves, unless its value is `'keep-open'`. It shows a rejection as an error. */
  readonly action: (fields: FormData) => Promise<unknown>;
  readonly onClose?: () => void;
  readonly children: ReactNode;
}

/** A button that opens a modal dialog. Without fields, Cancel has the focus, so pressing Enter twice changes nothing. */
export function DialogButton({ label, ...dialog }: DialogProps & { readonly label: string }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const close = (): void => {
    setOpen(false);
    dialog.onClose?.();
  };
  return (
    <>
      <button type="button" aria-haspopup="dialog" onClick={() => setOpen(true)}>
        {label}
      </button>
      {isOpen && <Dialog {...dialog} onClose={close} />}
    </>
  );
}

export function Dialog(props: DialogProps): ReactNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  const { isBusy, error, onSubmit } = useSubmission(async (fields) => {
    if ((await props.action(fields)) !== 'keep-open') dialog.current?.close();
  });
  useEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog
      ref={dialog}
      aria-labelledby={titleId}
      onClose={props.onClose}
      onCancel={(event) => isBusy && event.preventDefault()}
    >
      <form onSubmit={onSubmit}>
        <h2 id={titleId}>{props.title}</h2>
        {props.children}
        <Failure error={error} />
        <div className="row end">
          <button type="button" disabled={isBusy} onClick={() => dialog.current?.close()}>
            Cancel
          </button>
          <button
            className={props.isDestructive ? 'danger' : 'primary'}
            disabled={props.isDisabled}
            aria-disabled={isBusy}
          >
            {isBusy ? 'Working…' : props.confirm}
          </button>
        </div>
      </form>
    </dialog>
  );
}
