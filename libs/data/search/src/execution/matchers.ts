/**
 * Turns a query into matchers. An intersection enumerates only its smallest operand and tests the others, so the time of a
 * selective query does not depend on the size of the index.
 */
import { assertNever } from '#libs/foundation/kernel';
import { type Budget, quoted, SEARCH_BOUNDS, SearchError } from '../bounds.js';
import { type Candidates, type Document, numbersIn } from '../contents/document.js';
import type { SearchIndex } from '../contents/search-index.js';
import type { Terms } from '../contents/term-index.js';
import type { Term } from '../contents/term.js';
import { METERS_PER_DEGREE, metersBetween, type Point } from '../language/points.js';
import type { Proximity, QueryNode, TermNode, VectorClause } from '../language/query.js';
import type { Field } from '../language/schema.js';
import { nearTo } from '../language/text.js';
import { areClose, positionsOf, type Words } from './proximity.js';
import type { Scorer } from './scorers.js';

/** A union of more operands collects its documents once, instead of testing every operand for each. */
const MAX_TESTED_OPERANDS = 16;
/** Covers the rounding of a circle's latitudes. */
const MARGIN_DEGREES = 1e-9;
/** The memory of a term's matcher. */
const MATCHER_BYTES = 256;

export interface Matcher extends Candidates {
  /** The document must have passed the test. Undefined if all scores are 0. */
  readonly score?: ((document: Document) => number) | undefined;
  /** The document must have passed the test. Undefined if the matcher has no TEXT terms. */
  readonly words?: (document: Document) => Words;
}

interface Occurrence {
  readonly term: Term;
  readonly field: Field;
}

export class Matchers {
  constructor(
    private readonly index: SearchIndex,
    private readonly visible: Candidates,
    private readonly scorer: Scorer,
    private readonly budget: Budget,
  ) {}

  /** Matches the visible documents that satisfy the query. */
  root(node: QueryNode): Matcher {
    if (node.kind === 'all') return this.visible;
    const matcher = this.of(node);
    return { ...matcher, ...this.intersection([this.visible, matcher]) };
  }

  /** Matches all visible documents. As in Redis, each scores as if it had one word of rarity 1. */
  scoredAll(): Matcher {
    const scoreOf = this.scorer.word(1, this.index);
    return { ...this.visible, score: (document) => scoreOf(1, document) };
  }

  /** Returns undefined if the document has no vector within the clause's radius. */
  distance({ field, vector, radius }: VectorClause, document: Document): number | undefined {
    const slot = document.values[field.position];
    this.budget.spend(vector.length >> 3);
    if (typeof slot !== 'number') return undefined;
    const distance = this.index.vectors.get(field)!.distance(vector, slot);
    return distance > radius ? undefined : distance;
  }

  private of(node: QueryNode): Matcher {
    switch (node.kind) {
      case 'all':
        return this.scan(() => true);
      case 'and': {
        const operands = node.children.map((child) => this.of(child));
        return {
          ...this.close(operands, node.proximity),
          words: (document) => operands.flatMap(({ words }) => words?.(document) ?? []),
        };
      }
      case 'or':
        return this.either(node.children.map((child) => this.of(child)));
      case 'not': {
        const child = this.of(node.child);
        return this.scan((document) => !child.test(document));
      }
      case 'optional': {
        const child = this.of(node.child);
        const { test, score } = child;
        return {
          ...this.scan(() => true),
          score: score && ((document) => (test(document) ? score(document) : 0)),
          words: (document) => this.matchedWords([child], document),
        };
      }
      case 'weighted': {
        const { score, ...child } = this.of(node.child);
        return { ...child, score: score && ((document) => node.weight * score(document)) };
      }
      case 'term':
        return this.forms(node);
      case 'phrase':
        return this.either(node.fields.map((field) => this.phrase(node.terms, field)));
      case 'range': {
        const { field, from, to } = node;
        const isInside = (value: number): boolean =>
          (from.isOpen ? value > from.value : value >= from.value) &&
          (to.isOpen ? value < to.value : value <= to.value);
        return this.between(field, from.value, to.value, isInside);
      }
      case 'circle': {
        const { field, center, meters } = node;
        const degrees = meters / METERS_PER_DEGREE + MARGIN_DEGREES;
        const isInside = (point: Point): boolean => metersBetween(center, point) <= meters;
        return this.between(field, center[1] - degrees, center[1] + degrees, isInside);
      }
      case 'vector-range':
        return this.scan((document) => this.distance(node.clause, document) !== undefined);
      case 'missing':
        return this.scan(({ values }) => values[node.field.position] === undefined);
      case 'keys':
        return this.scan(({ key }) => node.keys.has(key));
      default:
        return assertNever(node);
    }
  }

  private scan(test: Matcher['test']): Matcher {
    return { ...this.visible, test };
  }

  private intersection(operands: readonly Matcher[]): Matcher {
    const bySize = operands.toSorted((a, b) => a.size - b.size);
    const scores = operands.flatMap(({ score }) => score ?? []);
    return {
      size: bySize[0].size,
      each: bySize[0].each,
      test: (document) => {
        this.budget.spend(bySize.length);
        for (const operand of bySize) if (!operand.test(document)) return false;
        return true;
      },
      score: scores.length > 1 ? (document) => scores.reduce((sum, score) => sum + score(document), 0) : scores[0],
    };
  }

  /** An intersection whose words must be close to each other. Operands without words are exempt. */
  private close(operands: readonly Matcher[], proximity: Proximity | undefined): Matcher {
    const all = this.intersection(operands);
    if (proximity === undefined || (proximity.slop === Infinity && !proximity.isOrdered)) return all;
    const isClose = (document: Document): boolean => {
      const matched = operands.map(({ words }) => words?.(document) ?? []).filter(({ length }) => length > 0);
      if (matched.length < 2) return true;
      const lists = matched.map((words) => positionsOf(words, document, this.index, this.budget));
      return areClose(lists, proximity, this.budget);
    };
    return { ...all, test: (document) => all.test(document) && isClose(document) };
  }

  private either(operands: readonly Matcher[]): Matcher {
    return { ...this.union(operands), words: (document) => this.matchedWords(operands, document) };
  }

  private matchedWords(operands: readonly Matcher[], document: Document): Words {
    this.budget.spend(operands.length);
    return operands.flatMap(({ test, words }) => (words !== undefined && test(document) ? words(document) : []));
  }

  private union(operands: readonly Matcher[]): Matcher {
    if (operands.length === 1) return operands[0];
    if (operands.length > MAX_TESTED_OPERANDS) return this.collected(operands);
    const firstMatch = (document: Document): Matcher | undefined => {
      this.budget.spend(operands.length);
      return operands.find((operand) => operand.test(document));
    };
    const scored = operands.filter(({ score }) => score !== undefined);
    const score = (document: Document): number =>
      scored.reduce(
        (sum, operand) => this.scorer.either(sum, operand.test(document) ? operand.score!(document) : 0),
        0,
      );
    return {
      size: operands.reduce((sum, { size }) => sum + size, 0),
      each(visit) {
        for (const operand of operands) operand.each((document) => firstMatch(document) === operand && visit(document));
      },
      test: (document) => firstMatch(document) !== undefined,
      score: scored.length > 0 ? score : undefined,
    };
  }

  private collected(operands: readonly Matcher[]): Matcher {
    const scores = new Map<Document, number>();
    for (const { each, test, score } of operands) {
      each((document) => {
        if (!this.visible.test(document) || !test(document)) return;
        if (!scores.has(document)) this.budget.keep(0);
        scores.set(document, this.scorer.either(scores.get(document) ?? 0, score?.(document) ?? 0));
      });
    }
    return {
      size: scores.size,
      each: (visit) => scores.forEach((_, document) => visit(document)),
      test: (document) => scores.has(document),
      score: (document) => scores.get(document)!,
    };
  }

  /** Matches any of the terms that the node stands for. */
  private forms(node: TermNode): Matcher {
    const terms = new Set<Term>();
    const byText = new Map<string, Occurrence[]>();
    for (const field of node.fields) {
      for (const term of this.expand(node, field)) {
        this.budget.keep(MATCHER_BYTES);
        if (field.type === 'TEXT') terms.add(term);
        byText.set(term.text, [...(byText.get(term.text) ?? []), { term, field }]);
      }
    }
    const any = this.union(Array.from(byText.values(), (occurrences) => this.word(occurrences)));
    return terms.size === 0 ? any : { ...any, words: () => [terms] };
  }

  private expand({ text, match, language }: TermNode, field: Field): Term[] {
    const index = this.index.terms.get(field)!;
    this.budget.spend(text.length);
    if (match === 'stem') return index.formsOf(text, language);
    if (match === 'exact') return index.terms.has(text) ? [index.terms.get(text)!] : [];
    const methods = { prefix: 'startsWith', suffix: 'endsWith', infix: 'includes' } as const;
    const fits = typeof match === 'number' ? nearTo(text, match) : (other: string) => other[methods[match]](text);
    const terms: Term[] = [];
    for (const term of index.terms.values()) {
      this.budget.spend(term.text.length);
      if (fits(term.text) && terms.push(term) > SEARCH_BOUNDS.maxExpansions)
        throw new SearchError(`ERR ${quoted(text)} expands to more than ${SEARCH_BOUNDS.maxExpansions} terms`);
    }
    return terms;
  }

  /** Matches one tag, or one word in any of several fields. Its weighted frequencies in these add up. */
  private word(occurrences: readonly Occurrence[]): Matcher {
    const { index, budget } = this;
    const firstIn = (document: Document): Occurrence | undefined => {
      budget.spend(occurrences.length);
      return occurrences.find(({ term }) => term.frequencyIn(document.id) > 0);
    };
    const matcher: Matcher = {
      size: occurrences.reduce((sum, { term }) => sum + term.size, 0),
      each(visit) {
        for (const [i, occurrence] of occurrences.entries()) {
          for (const id of occurrence.term.documentIds()) {
            const document = index.documents.get(id);
            if (i === 0 || firstIn(document) === occurrence) visit(document);
          }
        }
      },
      test: (document) => firstIn(document) !== undefined,
    };
    if (occurrences[0].field.type !== 'TEXT') return matcher;
    budget.spend(index.textFields.length);
    const frequencyIn = (document: Document): number =>
      occurrences.reduce((sum, { term, field }) => sum + field.weight * term.frequencyIn(document.id), 0);
    const scoreOf = this.scorer.word(
      this.scorer.rarity(index.documentsWith(occurrences[0].term.text), index.documentCount),
      index,
    );
    return { ...matcher, score: (document) => scoreOf(frequencyIn(document), document) };
  }

  private phrase(texts: readonly string[], field: Field): Matcher {
    this.budget.keep(MATCHER_BYTES * texts.length);
    const wanted = texts.map((text) => this.index.terms.get(field)!.terms.get(text));
    if (!wanted.every((term) => term !== undefined)) return this.union([]);
    const all = this.intersection(wanted.map((term) => this.word([{ term, field }])));
    const startsAt = (first: Term | null, at: number, terms: Terms): boolean => {
      if (first !== wanted[0]) return false;
      this.budget.spend(wanted.length);
      return wanted.every((term, i) => terms[at + i] === term);
    };
    const hasPhrase = (document: Document): boolean => {
      const terms = this.index.termsIn(document, field);
      this.budget.spend(terms.length);
      return terms.some(startsAt);
    };
    return {
      ...all,
      test: (document) => all.test(document) && hasPhrase(document),
      words: () => [new Set(wanted)],
    };
  }

  private between<Item>(field: Field, from: number, to: number, isInside: (item: Item) => boolean): Matcher {
    const numbers = this.index.numbers.get(field)!;
    const itemsOf = (document: Document): readonly Item[] => numbersIn(document, field) as readonly Item[];
    return {
      size: numbers.estimate(from, to),
      each: (visit) => {
        const seen = new Set<Document>();
        numbers.each(from, to, (document) => {
          this.budget.spend(1);
          if (itemsOf(document).length > 1 && seen.size === seen.add(document).size) return;
          visit(document);
        });
      },
      test: (document) => {
        const items = itemsOf(document);
        this.budget.spend(items.length);
        return items.some(isInside);
      },
    };
  }
}
