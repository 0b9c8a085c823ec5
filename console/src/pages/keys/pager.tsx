import type { ReactNode } from 'react';

interface PagerProps {
  /** The cursors of the pages after the first, up to the current one. */
  readonly cursors: readonly string[];
  /** The cursor of the next page: null on the last page, and undefined while loading. */
  readonly next: string | null | undefined;
  readonly onChange: (cursors: readonly string[]) => void;
}

/** The buttons use aria-disabled, because a disabled button loses the keyboard focus. */
export function Pager({ cursors, next, onChange }: PagerProps): ReactNode {
  if (cursors.length === 0 && next == null) return null;
  return (
    <div className="row end">
      <span className="muted">Page {cursors.length + 1}</span>
      <button aria-disabled={cursors.length === 0} onClick={() => onChange(cursors.slice(0, -1))}>
        Previous
      </button>
      <button aria-disabled={next == null} onClick={() => next != null && onChange([...cursors, next])}>
        Next
      </button>
    </div>
  );
}
