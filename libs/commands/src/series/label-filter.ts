/** The expressions after FILTER. */
import type { Labels } from './definition.js';
import { refuseTsdb } from './series-type.js';

/** `name=a`, `name=(a,b)`, or their forms with `!=`. Without values, `=` selects the series that lack the label. */
export interface Matcher {
  readonly text: string;
  readonly name: string;
  readonly isNegated: boolean;
  readonly values: ReadonlySet<string>;
}

export function parseMatcher(text: string): Matcher {
  const at = text.indexOf('=');
  const isNegated = text[at - 1] === '!';
  const name = text.slice(0, isNegated ? at - 1 : at);
  const rest = text.slice(at + 1);
  const isList = rest.startsWith('(');
  if (at < 0 || name === '' || (isList && !rest.endsWith(')'))) refuseTsdb('failed parsing labels');
  const values = isList ? rest.slice(1, -1).split(',') : [rest];
  return { text, name, isNegated, values: new Set(values.filter((value) => value !== '')) };
}

/** Whether only series with one of the values match, so that the index can find them. */
export function isChoice({ isNegated, values }: Matcher): boolean {
  return !isNegated && values.size > 0;
}

export function matchesAll(matchers: readonly Matcher[], labels: Labels): boolean {
  return matchers.every(({ name, isNegated, values }) => {
    const value = labels.get(name);
    return isNegated !== (value === undefined ? values.size === 0 : values.has(value));
  });
}
