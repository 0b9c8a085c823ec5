/** Finds characters that look like spaces, but that YAML does not take as such. Its own errors would name other causes. */
import { type Document, visit } from 'yaml';

const OTHER_SPACE = String.raw`[\u00a0\u2007\u202f]`;
/** In the indentation, after a list's dash, or on either side of a key's colon. */
const MISPLACED_SPACE = new RegExp(
  String.raw`^[ \t]*(?:-|(?:- +)?[\w.]+(?::|(?=${OTHER_SPACE}:)))?${OTHER_SPACE}`,
  'gm',
);
const INDENTING_TAB = /^ *(?:- *)?\t(?=[ \t]*[^\s#])/gm;

export interface SyntaxFault {
  readonly offset: number;
  readonly message: string;
}

export function misplacedSpaces(text: string, document: Document): SyntaxFault[] {
  const find = (pattern: RegExp, message: string): SyntaxFault[] =>
    Array.from(text.matchAll(pattern), (match) => ({ offset: match.index + match[0].length - 1, message }));
  const spaces = find(MISPLACED_SPACE, 'a non-breaking space; replace it with an ordinary space');
  const tabs = document.errors.length === 0 ? [] : find(INDENTING_TAB, 'a tab; YAML is indented with spaces');
  let faults = [...spaces, ...tabs];
  if (faults.length === 0) return faults;
  // Quoted and block texts may contain both characters, and brackets may contain tabs.
  visit(document, {
    Value: (_, node) => {
      const [start, end] = node.range ?? [0, 0];
      const isOutside = ({ offset }: SyntaxFault): boolean => offset < start || offset >= end;
      if ('type' in node && node.type !== 'PLAIN') faults = faults.filter(isOutside);
      else if ('flow' in node && node.flow)
        faults = faults.filter((each) => isOutside(each) || text[each.offset] !== '\t');
    },
  });
  return faults.toSorted((a, b) => a.offset - b.offset);
}
