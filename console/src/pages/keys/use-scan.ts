/** Runs SCAN step by step, and hands the keys to a collector. The page stays usable, and the search can be stopped. */
import { useEffect, useEffectEvent, useRef, useState } from 'react';
import { get, storePath } from '../../api/client.js';
import { type Database, getForKey } from '../../api/keys.js';
import type { EncodedKey, KeyMetadata, KeyPage } from '../../api/replies.js';
import { base64Of, type Bytes, bytesOf, decoded, latin1Of, patternBytes } from '../../data/bytes.js';

const MAX_SCAN_COUNT = 1000;
/** The search pauses after this many requests, so that a forgotten tab does not walk a huge keyspace. */
const MAX_SCAN_STEPS = 2000;
const RENDER_INTERVAL_MS = 250;

export interface Filter {
  /** As it was typed. */
  readonly match?: string;
  readonly type?: string;
  /** The prefix of all names. */
  readonly folder?: Bytes;
}

/** Receives names with one character per byte. */
interface Collector {
  add(name: string): unknown;
}

export interface Search<T> {
  readonly place: Database;
  readonly filter: Filter;
  readonly start: string;
  /** A change starts the search again. */
  readonly revision: number;
  /** Returns an empty collector. */
  readonly create: () => T;
  /** The search ends once it has about this many keys. */
  readonly wanted?: number;
}

interface Progress<T> {
  readonly found: T;
  readonly count: number;
  /** Null at the end of the keyspace. */
  readonly next: string | null;
  readonly isRunning: boolean;
  readonly error?: Error;
}

export interface Scan<T> extends Progress<T> {
  stop(): void;
  resume(): void;
}

const nameOf = ({ key, key_encoding: encoding }: EncodedKey): string =>
  encoding === 'utf8' && /^[ -~]*$/.test(key) ? key : latin1Of(decoded(key, encoding));

export function useScan<T extends Collector>(search: Search<T>): Scan<T> {
  const { place, filter, start, revision, create } = search;
  const initial = (): Progress<T> => ({ found: create(), count: 0, next: start, isRunning: true });
  const id = JSON.stringify([place, filter, start]);
  const [shown, setShown] = useState<Progress<T> & { readonly id: string }>();
  /** Only the latest run reports its progress. */
  const latest = useRef<AbortController>(undefined);
  const run = (from: Progress<T>): void => {
    const control = new AbortController();
    latest.current?.abort();
    latest.current = control;
    void walk(search, from, control.signal, (progress) => latest.current === control && setShown({ ...progress, id }));
  };
  const begin = useEffectEvent(() => run(initial()));
  useEffect(() => {
    begin();
    return () => latest.current?.abort();
  }, [id, revision]);
  const progress = shown?.id === id ? shown : initial();
  return {
    ...progress,
    stop: () => latest.current?.abort(),
    resume() {
      setShown({ ...progress, id, isRunning: true, error: undefined });
      run(progress);
    },
  };
}

/** A name such as `cart[1]` or `a\b` does not match itself as a pattern, so it is looked up. */
async function literalMatch(place: Database, { match = '', type }: Filter): Promise<string[]> {
  if (!/[[\\]/.test(match)) return [];
  const lookUp = async (isEscaped: boolean): Promise<string[]> => {
    const key = bytesOf({ text: match, isEscaped });
    const metadata = await getForKey<KeyMetadata>('metadata', { ...place, key });
    return metadata.type === (type ?? metadata.type) ? [latin1Of(key)] : [];
  };
  // A missing key or a text that is no valid name adds nothing, and the scan reports any other failure.
  const readings = /\\x/.test(match) ? [false, true] : [false];
  return (await Promise.all(readings.map((isEscaped) => lookUp(isEscaped).catch(() => [])))).flat();
}

/** `signal` ends the walk after the current request. */
async function walk<T extends Collector>(
  { place, filter, wanted = Infinity }: Search<T>,
  { found, count, next }: Progress<T>,
  signal: AbortSignal,
  report: (progress: Progress<T>) => void,
): Promise<void> {
  // With a filter most keys are skipped, so each step examines more of them. ACL rules can act as a filter too.
  const isFiltered = filter.match !== undefined || filter.type !== undefined;
  let examined = isFiltered ? MAX_SCAN_COUNT : Math.min(wanted, MAX_SCAN_COUNT);
  let reportedAtMs = -Infinity;
  const { match, type, folder } = filter;
  const selection = { type, match: match && base64Of(patternBytes(match)), match_encoding: 'base64' };
  const prefix = folder === undefined ? '' : latin1Of(folder);
  try {
    for (let step = 0; step < MAX_SCAN_STEPS && next !== null && count < wanted && !signal.aborted; step++) {
      if (step > 0 && performance.now() - reportedAtMs >= RENDER_INTERVAL_MS) {
        reportedAtMs = performance.now();
        report({ found, count, next, isRunning: true });
      }
      const query = { ...selection, database: place.database, count: examined, cursor: next };
      const page: KeyPage = await get(`${storePath(place.store)}/scan`, query);
      const literal = next === '0' ? await literalMatch(place, filter) : [];
      const names = [...literal, ...page.keys.map(nameOf)].filter((name) => name.startsWith(prefix));
      for (const name of names) found.add(name);
      count += names.length;
      next = page.next_cursor;
      if (page.keys.length < examined / 10) examined = MAX_SCAN_COUNT;
    }
    report({ found, count, next, isRunning: false });
  } catch (error) {
    report({ found, count, next, isRunning: false, error: error as Error });
  }
}
