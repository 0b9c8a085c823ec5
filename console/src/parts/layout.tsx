/** Cards and tables. */
import type { ReactNode, Ref } from 'react';
import { Empty } from './feedback.js';

interface CardProps {
  readonly title: string;
  /** Shown to the right of the title. */
  readonly aside?: ReactNode;
  readonly ref?: Ref<HTMLElement>;
  readonly children: ReactNode;
}

export function Card({ title, aside, ref, children }: CardProps): ReactNode {
  return (
    <section ref={ref} className="card" aria-label={title}>
      <header>
        <h2>{title}</h2>
        <div className="row">{aside}</div>
      </header>
      {children}
    </section>
  );
}

interface TableProps {
  /** An empty heading stands for a column of buttons. */
  readonly columns: readonly string[];
  /** Shown in place of a table without rows. */
  readonly empty: string;
  readonly children: readonly ReactNode[];
}

export function Table({ columns, empty, children }: TableProps): ReactNode {
  if (children.length === 0) return <Empty>{empty}</Empty>;
  return (
    <div className="scrolling">
      <table>
        <thead>
          <tr>
            {columns.map((column) => (
              <th key={column} scope="col">
                {column || <span className="unseen">Actions</span>}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}
