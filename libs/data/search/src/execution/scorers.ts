/** The formulas of SCORER. A document's score combines those of the query's words that it has. */
import type { Budget } from '../bounds.js';
import type { Document } from '../contents/document.js';
import type { SearchIndex } from '../contents/search-index.js';

/** The constants of BM25: how fast a word's frequency saturates, and how much a document's length counts. */
const K1 = 1.2;
const B = 0.75;
const LEGACY_B = 0.5;
const TANH_STRETCH = 4;

export interface Scorer {
  /** Returns the weight of a word that `matching` documents have. */
  rarity(matching: number, documentCount: number): number;
  /** Returns the score of a word as a function of its weighted frequency. */
  word(rarity: number, index: SearchIndex): (frequency: number, document: Document) => number;
  /** Combines the scores of a union's operands. Those of an intersection always add up. */
  either(a: number, b: number): number;
  total(score: number, document: Document, index: SearchIndex, budget: Budget): number;
  /** Whether the gateway divides all scores by the highest. */
  readonly isRelative?: true;
}

const BM25STD: Scorer = {
  rarity: (matching, documentCount) => Math.log(1 + (documentCount - matching + 0.5) / (matching + 0.5)),
  word(rarity, { documentCount, termCount }) {
    return (frequency, document) => {
      const relativeLength = termCount === 0 ? 1 : (document.termCount * documentCount) / termCount;
      return (rarity * frequency * (K1 + 1)) / (frequency + K1 * (1 - B + B * relativeLength));
    };
  },
  either: (a, b) => a + b,
  total: (score, _, { schema }) => score * schema.score,
};

export const SCORERS = {
  BM25STD,
  'BM25STD.NORM': { ...BM25STD, isRelative: true },
  'BM25STD.TANH': { ...BM25STD, total: (score, _, { schema }) => Math.tanh((score * schema.score) / TANH_STRETCH) },
  BM25: {
    ...BM25STD,
    rarity: coarseRarity,
    word(rarity, { documentCount, termCount }) {
      const saturation = K1 * (1 - LEGACY_B + (LEGACY_B * termCount) / documentCount);
      return (frequency) => (rarity * frequency) / (frequency + saturation);
    },
  },
  TFIDF: tfidf((frequencies) => frequencies.reduce((a, b) => Math.max(a, b), 0)),
  'TFIDF.DOCNORM': tfidf((frequencies) => frequencies.reduce((a, b) => a + b, 0)),
  DISMAX: { rarity: () => 1, word: () => (frequency) => frequency, either: Math.max, total: (score) => score },
  DOCSCORE: { ...BM25STD, total: (_score, _document, { schema }) => schema.score },
} as const satisfies Record<string, Scorer>;

function tfidf(divisorOf: (frequencies: readonly number[]) => number): Scorer {
  return {
    ...BM25STD,
    rarity: coarseRarity,
    word: (rarity) => (frequency) => rarity * frequency,
    total(score, document, index, budget) {
      const divisor = score === 0 ? 0 : divisorOf(frequenciesOf(document, index, budget));
      return divisor === 0 ? 0 : (score * index.schema.score) / divisor;
    },
  };
}

/** As in Redis, the older scorers round the logarithm down. */
function coarseRarity(matching: number, documentCount: number): number {
  return Math.floor(Math.log2(1 + documentCount / matching));
}

/** Returns the weighted frequency of each word of a document. */
function frequenciesOf(document: Document, index: SearchIndex, budget: Budget): number[] {
  const frequencies = new Map<string, number>();
  budget.spend(document.termCount + index.textFields.length);
  for (const field of index.textFields) {
    for (const term of index.termsIn(document, field))
      if (term !== null) frequencies.set(term.text, (frequencies.get(term.text) ?? 0) + field.weight);
  }
  return [...frequencies.values()];
}
