/** The inverted index of a TEXT or TAG field. A document keeps its terms in order, which serves phrases and its removal. */
import { flatLatin1Text, latin1Bytes } from '#libs/foundation/kernel';
import { stemOf } from '../language/text.js';
import type { Document, Usage } from './document.js';

const TERM_BYTES = 128;
const STEM_BYTES = 128;
const POSTING_BYTES = 48;
const MAP_BYTES = 160;

/** Most terms occur in one document, and need no map. */
export class Term {
  private only: Document | undefined = undefined;
  private onlyFrequency = 0;
  private frequencies: Map<Document, number> | undefined = undefined;

  constructor(readonly text: string) {}

  get size(): number {
    return this.frequencies?.size ?? Number(this.only !== undefined);
  }

  get postingBytes(): number {
    return this.frequencies === undefined ? 0 : MAP_BYTES + POSTING_BYTES * this.frequencies.size;
  }

  documents(): Iterable<Document> {
    return this.frequencies?.keys() ?? (this.only === undefined ? [] : [this.only]);
  }

  frequencyIn(document: Document): number {
    return document === this.only ? this.onlyFrequency : (this.frequencies?.get(document) ?? 0);
  }

  add(document: Document): void {
    const frequency = this.frequencyIn(document) + 1;
    if (this.size === 0 || this.only === document) {
      this.only = document;
      this.onlyFrequency = frequency;
      return;
    }
    this.frequencies ??= new Map([[this.only!, this.onlyFrequency]]);
    this.only = undefined;
    this.frequencies.set(document, frequency);
  }

  remove(document: Document): void {
    if (this.only === document) this.only = undefined;
    else if (this.frequencies?.delete(document) && this.frequencies.size === 0) this.frequencies = undefined;
  }
}

/** Null separates the values of a field, so that no phrase spans two of them. */
export type Terms = readonly (Term | null)[];

export class TermIndex {
  readonly terms = new Map<string, Term>();
  /** By stem, the terms that differ from it. */
  private readonly inflections = new Map<string, Term[]>();

  constructor(
    private readonly isStemmed: boolean,
    private readonly usage: Usage,
  ) {}

  add(document: Document, texts: readonly (string | null)[]): Terms {
    return texts.map((text) => {
      if (text === null) return null;
      const term = this.terms.get(text) ?? this.create(text);
      const before = term.postingBytes;
      term.add(document);
      this.usage.heapBytes += term.postingBytes - before;
      return term;
    });
  }

  remove(document: Document, terms: Terms): void {
    for (const term of terms) {
      if (term === null || term.size === 0) continue;
      const before = term.postingBytes;
      term.remove(document);
      this.usage.heapBytes += term.postingBytes - before;
      if (term.size === 0) this.delete(term);
    }
  }

  /** Returns the term and the others with its stem. */
  formsOf(text: string): Term[] {
    const stem = this.stemOf(text);
    const base = this.terms.get(stem);
    return [...(base === undefined ? [] : [base]), ...(this.inflections.get(stem) ?? [])];
  }

  private stemOf(text: string): string {
    return this.isStemmed ? stemOf(text) : text;
  }

  private create(part: string): Term {
    // A substring would keep the whole text of its document in memory.
    const text = flatLatin1Text(latin1Bytes(part), 0, part.length);
    const term = new Term(text);
    const stem = this.stemOf(text);
    this.terms.set(text, term);
    if (stem !== text) this.inflections.set(stem, (this.inflections.get(stem) ?? []).concat(term));
    this.usage.heapBytes += bytesOf(text, stem);
    return term;
  }

  private delete(term: Term): void {
    const stem = this.stemOf(term.text);
    const others = this.inflections.get(stem)?.filter((other) => other !== term) ?? [];
    if (others.length > 0) this.inflections.set(stem, others);
    else this.inflections.delete(stem);
    this.terms.delete(term.text);
    this.usage.heapBytes -= bytesOf(term.text, stem);
  }
}

function bytesOf(text: string, stem: string): number {
  return TERM_BYTES + text.length + (stem === text ? 0 : STEM_BYTES);
}
