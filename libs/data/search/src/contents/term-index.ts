/** The inverted index of a TEXT or TAG field. A document keeps its terms in order, which serves phrases and its removal. */
import { latin1Text, latin1Bytes } from '#libs/foundation/kernel';
import type { Language } from '../language/stems.js';
import type { TermList, Usage } from './document.js';
import { IdTable } from './id-table.js';
import { Term } from './term.js';

const TERM_BYTES = 128;
const STEM_BYTES = 128;
const LIST_BYTES = 20;
/** In a varint, the digits have this base, and all but the last have it added. */
const BASE = 128;

/** Null separates the values of a field, so that no phrase spans two of them. */
export type Terms = readonly (Term | null)[];

export class TermIndex {
  readonly terms = new Map<string, Term>();
  private readonly byId = new IdTable<Term>();
  /** By stem, the terms that differ from it. */
  private readonly inflections = new Map<string, Term[]>();

  constructor(
    /** The default language is that of the index. */
    private readonly stemOf: (text: string, language?: Language) => string,
    private readonly usage: Usage,
  ) {}

  add(documentId: number, texts: readonly (string | null)[]): TermList {
    const digits: number[] = [];
    for (const text of texts) {
      let code = text === null ? 0 : 1 + this.post(documentId, text).id;
      for (; code >= BASE; code = Math.floor(code / BASE)) digits.push(BASE + (code % BASE));
      digits.push(code);
    }
    this.usage.heapBytes += LIST_BYTES + digits.length;
    return latin1Text(Uint8Array.from(digits), 0, digits.length);
  }

  /** Returns the length of the list in terms. */
  remove(documentId: number, list: TermList): number {
    const terms = this.termsOf(list);
    for (const term of new Set(terms)) {
      if (term === null) continue;
      const before = term.postingBytes;
      term.remove(documentId);
      this.usage.heapBytes += term.postingBytes - before;
      if (term.size === 0) this.delete(term);
    }
    this.usage.heapBytes -= LIST_BYTES + list.length;
    return terms.length;
  }

  termsOf(list: TermList): Terms {
    const terms: (Term | null)[] = [];
    for (let at = 0, code = 0, unit = 1; at < list.length; at++) {
      const digit = list.charCodeAt(at);
      code += unit * (digit % BASE);
      unit *= BASE;
      if (digit >= BASE) continue;
      terms.push(code === 0 ? null : this.byId.get(code - 1));
      code = 0;
      unit = 1;
    }
    return terms;
  }

  /** Returns the term, and the others with the stem that it has in this language. */
  formsOf(text: string, language: Language | undefined): Term[] {
    const stem = this.stemOf(text, language);
    const forms = new Set([this.terms.get(stem), ...(this.inflections.get(stem) ?? []), this.terms.get(text)]);
    return [...forms].filter((term) => term !== undefined);
  }

  private post(documentId: number, text: string): Term {
    const term = this.terms.get(text);
    if (term === undefined) return this.create(documentId, text);
    const before = term.postingBytes;
    term.add(documentId);
    this.usage.heapBytes += term.postingBytes - before;
    return term;
  }

  private create(documentId: number, part: string): Term {
    // A substring would keep the whole text of its document in memory.
    const text = latin1Text(latin1Bytes(part), 0, part.length);
    const term = this.byId.add((id) => new Term(id, text, documentId));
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
    this.byId.remove(term);
    this.usage.heapBytes -= bytesOf(term.text, stem);
  }
}

function bytesOf(text: string, stem: string): number {
  return TERM_BYTES + text.length + (stem === text ? 0 : STEM_BYTES);
}
