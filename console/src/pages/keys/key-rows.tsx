/** Rows of keys with their type, TTL and size. Only the keys that are shown are described. */
import { type CSSProperties, type ReactNode, useEffect, useEffectEvent, useRef, useState } from 'react';
import { type Database, describeKeys } from '../../api/keys.js';
import type { KeyDescription } from '../../api/replies.js';
import { useMay } from '../../api/session.js';
import { base64UrlOf, fromLatin1 } from '../../data/bytes.js';
import { formatBytes } from '../../data/format.js';
import { BytesText } from '../../parts/bytes-text.js';
import { Countdown, expiryOf } from '../../parts/countdown.js';
import { Failure } from '../../parts/feedback.js';
import { keysLink, type Route } from '../../route.js';

/** A batch of this many of the longest keys stays below the gateway's limit on a body. */
const DESCRIBED_AT_ONCE = 80;
const NAME_ORDER = new Intl.Collator('en', { numeric: true });

export const sortedNames = (names: Iterable<string>): string[] => [...names].toSorted(NAME_ORDER.compare);
export const indented = (depth: number): CSSProperties => ({ paddingLeft: `${depth * 1.1}rem` });

/** What all rows of a search have in common. */
export interface RowContext {
  readonly place: Database;
  /** A link to a key keeps the search of this route. */
  readonly route: Route;
  /** The selected key in base64url. */
  readonly selected: string | null;
  /** The keys are described again when this changes. */
  readonly revision: number;
}

interface KeyRowsProps {
  readonly context: RowContext;
  /** With one character per byte. */
  readonly names: readonly string[];
  /** The start of all names, which the rows leave out. */
  readonly prefix?: string;
  readonly depth?: number;
}

export function KeyRows({ context, names, prefix = '', depth = 0 }: KeyRowsProps): ReactNode {
  const { descriptions, error, describeAgain } = useDescriptions(context, names);
  const rows = names.map((name) => {
    const key = fromLatin1(name);
    const { status, type, ttl_ms: ttlMs, expiryMs, memory_bytes: bytes } = descriptions.get(name) ?? {};
    return (
      <div key={name} className="key-row">
        <a
          href={keysLink(context.place, key, context.route)}
          aria-current={base64UrlOf(key) === context.selected}
          tabIndex={-1}
          style={indented(depth)}
        >
          <BytesText bytes={key.subarray(prefix.length)} />
        </a>
        <span>{status === 404 ? 'gone' : type && <TypeBadge type={type} />}</span>
        <span>
          {ttlMs === null
            ? '–'
            : expiryMs != null && <Countdown expiryMs={expiryMs} onDue={() => describeAgain(name)} />}
        </span>
        <span>{bytes !== undefined && formatBytes(bytes)}</span>
      </div>
    );
  });
  return (
    <>
      <Failure error={error} />
      {rows}
    </>
  );
}

export function TypeBadge({ type }: { readonly type: string }): ReactNode {
  return (
    <span className="badge plain" data-type={type}>
      {type}
    </span>
  );
}

/** Describes each name once per revision, and again when its TTL is over. A search adds names while it runs. */
function useDescriptions({ place, revision }: RowContext, names: readonly string[]) {
  const isAllowed = useMay('POST stores/{store}/batch/describe');
  const [descriptions, setDescriptions] = useState<
    ReadonlyMap<string, KeyDescription & { readonly expiryMs: number | null }>
  >(new Map());
  const [error, setError] = useState<Error>();
  const asked = useRef(new Set<string>());
  const describeMissing = useEffectEvent(async () => {
    const round = asked.current;
    const missing = isAllowed ? names.filter((name) => !round.has(name)) : [];
    for (const name of missing) round.add(name);
    for (let at = 0; at < missing.length && asked.current === round; at += DESCRIBED_AT_ONCE) {
      const part = missing.slice(at, at + DESCRIBED_AT_ONCE);
      const described = await describeKeys(place, part.map(fromLatin1));
      const results = described.map((each) => ({ ...each, expiryMs: expiryOf(each.ttl_ms) }));
      if (asked.current !== round) return;
      setDescriptions((old) => new Map([...old, ...part.map((name, index) => [name, results[index]] as const)]));
      setError(undefined);
    }
  });
  useEffect(() => () => void (asked.current = new Set()), [revision]);
  useEffect(
    () =>
      void describeMissing().catch((failure: Error) =>
        setError(new Error(`Types, TTLs and sizes are missing. ${failure.message}`)),
      ),
  );
  // The next render describes all names that have become due in one request.
  const describeAgain = (name: string): void => {
    asked.current.delete(name);
    setDescriptions((old) => new Map(old));
  };
  return { descriptions, error, describeAgain };
}
