/** The expressions after FILTER. */
import type { Labels } from './definition.js';
import { tsdbError } from './series-type.js';

/** `name=a`, `name=(a,b)`, or their forms with `!=`. Without values, `=` selects the series that lack the label. */
export interface Matcher {
  readonly text: string;
  readonly name: string;
  readonly isNegated: boolean;
  readonly values: ReadonlySet<string>;
}

/** Throws SeriesError. */
export function parseMatcher(text: string): Matcher {
  const at = text.indexOf('=');
  const isNegated = text[at - 1] === '!';
  const name = text.slice(0, isNegated ? at - 1 : at);
  const rest = text.slice(at + 1);
  const isList = rest.startsWith('(');
  if (at < 0 || name === '' || (isList && !rest.endsWith(')'))) throw tsdbError('failed parsing labels');
  const values = isList ? rest.slice(1, -1).split(',') : [rest];
  return { text, name, isNegated, values: new Set(values.filter((value) => value !== '')) };
}

export function matchesAll(matchers: readonly Matcher[], labels: Labels): boolean {
  return matchers.every(({ name, isNegated, values }) => {
    const value = labels.get(name);
    return isNegated !== (value === undefined ? values.size === 0 : values.has(value));
  });
}
