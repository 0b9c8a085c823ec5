/**
 * Finds a store's time series by their labels, on a primary and a replica alike. As in a search index, a stored key is only
 * noted, and is read between operations or before a query.
 */
import { type Collection, type LabelChoice, labelsOfSeries, SERIES_TYPE } from '#libs/commands';
import {
  ABSENT,
  type EntryHeader,
  type EntryRef,
  EntryView,
  type StoreEngine,
  type TypeObserver,
} from '#libs/data/engine';
import { isPartialStamp } from '#libs/data/events';
import { ALL_DATABASES, latin1Bytes, latin1Text } from '#libs/foundation/kernel';

/** The approximate memory of a series in the index, and of each of its labels, without their texts. */
const SERIES_BYTES = 160;
const LABEL_BYTES = 120;
const READS_PER_SWEEP = 2048;
const CHECKS_PER_SWEEP = 32;

export interface IndexedSeries {
  readonly partition: number;
  readonly database: number;
  readonly key: string;
  terms: readonly string[];
}

export class LabelIndex implements TypeObserver {
  readonly type = SERIES_TYPE;
  /** By partition, and then by database and key. */
  private readonly partitions = new Map<number, Map<string, IndexedSeries>>();
  private readonly byTerm = new Map<string, Set<IndexedSeries>>();
  private readonly all = new Set<IndexedSeries>();
  private readonly noted = new Set<IndexedSeries>();
  /** The engine does not report that a value of another type has replaced a series, so all are checked in turn. */
  private checked: Iterator<IndexedSeries, undefined> = this.all.values();
  /** Set during a change that leaves the labels as they are. */
  isPaused = false;
  private readonly entry = new EntryView();

  constructor(private readonly engine: StoreEngine) {
    engine.typeObserver = this;
  }

  get isEmpty(): boolean {
    return this.all.size === 0;
  }

  onChanged(partition: number, buffer: Uint8Array, header: EntryHeader, isRemoved: boolean): void {
    if (this.isPaused && !isRemoved) return;
    const { database } = header;
    const key = latin1Text(buffer, header.keyOffset, header.keyLength);
    const known = this.partitions.get(partition)?.get(`${database} ${key}`);
    if (!isRemoved) this.noted.add(known ?? this.add({ partition, database, key, terms: [] }));
    else if (known !== undefined) this.remove(known);
  }

  onCleared(partition: number, database: number): void {
    for (const series of this.partitions.get(partition)?.values() ?? [])
      if (database === ALL_DATABASES || database === series.database) this.remove(series);
  }

  sweep(): void {
    for (let left = Math.min(CHECKS_PER_SWEEP, this.all.size); left > 0; left--) {
      const { value } = this.checked.next();
      if (value === undefined) this.checked = this.all.values();
      else this.noted.add(value);
    }
    this.readNoted(READS_PER_SWEEP);
  }

  /** Returns the series that have one of the values of the most selective choice. */
  candidates(database: number, choices: readonly LabelChoice[]): IndexedSeries[] {
    this.readNoted(Infinity);
    const sizeOf = (sets: readonly ReadonlySet<unknown>[]): number => sets.reduce((sum, { size }) => sum + size, 0);
    const [fewest] = choices
      .map(({ name, values }) => [...values].flatMap((value) => this.byTerm.get(termOf(database, name, value)) ?? []))
      .sort((a, b) => sizeOf(a) - sizeOf(b));
    return fewest.flatMap((set) => [...set]);
  }

  find({ partition, database, key }: IndexedSeries): EntryRef {
    return this.engine.find(partition, database, latin1Bytes(key), 0, key.length);
  }

  /** Returns undefined unless the entry is a whole series. The result is valid until the next call. */
  open(ref: EntryRef): Collection | undefined {
    const { engine, entry } = this;
    engine.readHead(ref, entry);
    if (entry.type !== SERIES_TYPE) return undefined;
    engine.read(ref, entry);
    const isArriving = isPartialStamp(engine.collections.stampOf(entry.buffer, entry.valueOffset));
    return isArriving ? undefined : engine.collections.open(0, SERIES_TYPE, entry);
  }

  /** The last unit of a series that is still arriving adds it again. */
  private readNoted(maxCount: number): void {
    let count = 0;
    for (const series of this.noted) {
      if (count++ === maxCount) return;
      this.noted.delete(series);
      const ref = this.find(series);
      const elements = ref === ABSENT ? undefined : this.open(ref);
      const terms = elements && Array.from(labelsOfSeries(elements), (label) => termOf(series.database, ...label));
      if (terms === undefined) this.remove(series);
      else if (terms.length !== series.terms.length || terms.some((term, i) => term !== series.terms[i]))
        this.setTerms(series, terms);
    }
  }

  private add(series: IndexedSeries): IndexedSeries {
    const { partition, database, key } = series;
    if (!this.partitions.has(partition)) this.partitions.set(partition, new Map());
    this.partitions.get(partition)!.set(`${database} ${key}`, series);
    this.all.add(series);
    this.engine.overcommit(SERIES_BYTES + key.length);
    return series;
  }

  private remove(series: IndexedSeries): void {
    const { partition, database, key } = series;
    this.setTerms(series, []);
    this.partitions.get(partition)!.delete(`${database} ${key}`);
    this.all.delete(series);
    this.noted.delete(series);
    this.engine.overcommit(-SERIES_BYTES - key.length);
  }

  private setTerms(series: IndexedSeries, terms: readonly string[]): void {
    const { byTerm } = this;
    for (const term of series.terms)
      if (byTerm.get(term)!.delete(series) && byTerm.get(term)!.size === 0) byTerm.delete(term);
    for (const term of terms) byTerm.set(term, (byTerm.get(term) ?? new Set<IndexedSeries>()).add(series));
    this.engine.overcommit(bytesOf(terms) - bytesOf(series.terms));
    series.terms = terms;
  }
}

function termOf(database: number, name: string, value: string): string {
  return [database, name.length, name + value].join(' ');
}

function bytesOf(terms: readonly string[]): number {
  return terms.reduce((sum, { length }) => sum + LABEL_BYTES + length, 0);
}
