/** Loading, error and empty states, and status badges. */
import type { ReactNode } from 'react';
import { dismissChange, unattendedChanges } from '../api/unattended.js';
import type { Resource } from '../api/use-resource.js';
import { useShared } from '../data/shared-state.js';

const TONES: Readonly<Record<string, string>> = {
  ok: 'good',
  up: 'good',
  down: 'bad',
  fail: 'bad',
  full: 'bad',
  'no-quorum': 'bad',
  unavailable: 'bad',
  'read-only': 'bad',
  drained: 'plain',
  left: 'plain',
};

export function Badge({ state }: { readonly state: string }): ReactNode {
  return <span className={`badge ${TONES[state] ?? 'warning'}`}>{state}</span>;
}

export function Notices({ texts }: { readonly texts: readonly string[] }): ReactNode {
  return texts.map((text) => (
    <p key={text} className="notice">
      {text}
    </p>
  ));
}

export function Failure({ error, children }: { readonly error?: Error; readonly children?: ReactNode }): ReactNode {
  return (
    error !== undefined && (
      <p role="alert" className="failure">
        {error.message} {children}
      </p>
    )
  );
}

export function UnattendedChanges(): ReactNode {
  return useShared(unattendedChanges).map(({ id, title, error }) =>
    error ? (
      <Failure key={id} error={new Error(`The request of “${title}” has failed. ${error.message}`)}>
        <button onClick={() => dismissChange(id)}>Dismiss</button>
      </Failure>
    ) : (
      <p key={id} role="status" className="notice">
        The request of “{title}” is still running. This page may be out of date until it ends.
      </p>
    ),
  );
}

export function Empty({ children }: { readonly children: ReactNode }): ReactNode {
  return <p className="empty">{children}</p>;
}

interface LoadedProps<T> {
  readonly resource: Resource<T>;
  readonly children: (data: T) => ReactNode;
}

/** After a failed request, the previous data stays visible below the error. */
export function Loaded<T>({ resource: { data, error, reload }, children }: LoadedProps<T>): ReactNode {
  return (
    <>
      <Failure error={error}>
        {data !== undefined && 'The data below may be out of date. '}
        <button onClick={reload}>Try again</button>
      </Failure>
      {data === undefined ? error === undefined && <Empty>Loading…</Empty> : children(data)}
    </>
  );
}
