/** Describes the arguments of series and sketches, whose rows take their arity from that description. */
import type { ArgumentDoc } from '../table/command-row.js';

export function argumentsOf(type: ArgumentDoc['type'], ...names: string[]): ArgumentDoc[] {
  return names.map((name) => ({ name, type }));
}

export function arityOf(docs: readonly ArgumentDoc[] = []): number {
  return (docs.some(({ optional, multiple }) => optional || multiple) ? -1 : 1) * (1 + requiredWords(docs));
}

function requiredWords(docs: readonly ArgumentDoc[] = []): number {
  const wordsOf = ({ type, token, arguments: inner }: ArgumentDoc): number =>
    type === 'block' ? requiredWords(inner) : token === undefined || type === 'pure-token' ? 1 : 2;
  return docs.reduce((sum, doc) => sum + (doc.optional ? 0 : wordsOf(doc)), 0);
}
