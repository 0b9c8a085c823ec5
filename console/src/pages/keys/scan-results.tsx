/** The frame of the key list and of the tree: the progress of the search, the column headings and keyboard movement. */
import { type KeyboardEvent, type ReactNode, useEffect, useRef } from 'react';
import { useNoneFound } from '../../api/session.js';
import { counted } from '../../data/format.js';
import { Empty, Failure } from '../../parts/feedback.js';
import type { Scan } from './use-scan.js';

const FOCUSABLE = '.key-row > a, .key-row > button';

interface ScanResultsProps {
  readonly scan: Scan<unknown>;
  /** Shown while the search does not run. */
  readonly summary: ReactNode;
  readonly pager?: ReactNode;
  readonly children: ReactNode;
}

export function ScanResults({ scan, summary, pager, children }: ScanResultsProps): ReactNode {
  const rows = useRef<HTMLDivElement>(null);
  const none = useNoneFound('keys');
  useEffect(() => keepOneTabStop(rows.current!));
  return (
    <>
      <Failure error={scan.error}>
        <button onClick={scan.resume}>Try again</button>
      </Failure>
      <div ref={rows} className="keys" onKeyDown={moveFocus}>
        <div className="key-row headings" aria-hidden>
          <span>Name</span>
          <span>Type</span>
          <span>TTL</span>
          <span>Size</span>
        </div>
        {children}
        {scan.count === 0 && scan.next === null && <Empty>{none}</Empty>}
      </div>
      <div className="row between progress">
        {scan.isRunning ? (
          <span className="row">
            <span className="muted">Searching… {counted(scan.count, 'key')} so far</span>
            <button onClick={scan.stop}>Stop</button>
          </span>
        ) : (
          summary
        )}
        {pager}
      </div>
    </>
  );
}

function keepOneTabStop(rows: HTMLElement): void {
  if (rows.querySelector('[tabindex="0"]') !== null) return;
  const stop = rows.querySelector<HTMLElement>('[aria-current=true]') ?? rows.querySelector<HTMLElement>(FOCUSABLE);
  if (stop !== null) stop.tabIndex = 0;
}

/** The rows are one tab stop. Up, Down, Home and End move within them, and Right and Left open and close a folder. */
function moveFocus(event: KeyboardEvent<HTMLElement>): void {
  const row = event.target as HTMLElement;
  if (event.key === (row.ariaExpanded === 'true' ? 'ArrowLeft' : 'ArrowRight') && row.ariaExpanded !== null)
    row.click();
  const all = [...event.currentTarget.querySelectorAll<HTMLElement>(FOCUSABLE)];
  const at = all.indexOf(row);
  const targets: Partial<Record<string, HTMLElement>> = {
    ArrowDown: all[at + 1],
    ArrowUp: all[at - 1],
    Home: all[0],
    End: all.at(-1),
  };
  const target = targets[event.key];
  if (target === undefined) return;
  event.preventDefault();
  for (const each of all) each.tabIndex = each === target ? 0 : -1;
  target.focus();
}
