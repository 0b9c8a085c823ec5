/** Parses and prints YAML. Errors give a position and never quote the text, which may be a secret. */
import { isAlias, isPair, isScalar, LineCounter, parseDocument, visit } from 'yaml';
import type { Document, Node, ScalarTag, YAMLError } from 'yaml';
import { isPublicPath } from '../schema/secrets.js';
import { misplacedSpaces } from './yaml-spaces.js';

export interface ParsedYaml {
  readonly document: Document;
  readonly lines: LineCounter;
  /** One line per syntax error, each starting with `<name>:<line>:<column>`. */
  readonly errors: readonly string[];
}

export const PRINT_OPTIONS = { lineWidth: 0, flowCollectionPadding: false } as const;

/** Later errors usually follow from the first. */
const MAX_SYNTAX_ERRORS = 10;
/** The parser's code for a stack overflow. */
const TOO_DEEP = 'RESOURCE_EXHAUSTION';
const USE_QUOTES = 'put a value with special characters in single quotes';
/** Replaces the parser's messages that quote the input or address programmers. */
const TEXTS: Readonly<Partial<Record<YAMLError['code'], string>>> = {
  BAD_COLLECTION_TYPE: `a tag does not fit its value; ${USE_QUOTES}`,
  BAD_DIRECTIVE: 'invalid % directive',
  BAD_DQ_ESCAPE: 'invalid escape sequence; put a value with backslashes in single quotes',
  BAD_PROP_ORDER: `misplaced anchor or tag; ${USE_QUOTES}`,
  BAD_SCALAR_START: 'a value that starts with this character needs quotes',
  MULTIPLE_DOCS: 'a second YAML document begins here; use one',
  TAG_RESOLVE_FAILED: 'invalid tag; a value that starts with "!" needs quotes',
  UNEXPECTED_TOKEN: `unexpected text; check the indentation, and ${USE_QUOTES}`,
  [TOO_DEEP]: 'lists or mappings lie too deep within each other',
};
const TYPED_TAG = /^tag:yaml\.org,2002:(?:int|float|bool)$/;

export function parseYaml(text: string, name: string): ParsedYaml {
  const lines = new LineCounter();
  // At the default log level the library prints warnings, with their source text, to stderr.
  const options = { lineCounter: lines, prettyErrors: false, merge: true, logLevel: 'error' } as const;
  const document: Document = parseDocument(text, options);
  const ofParser = document.errors
    .filter(({ code }, i) => i === 0 || code !== TOO_DEEP)
    .map(({ code, message, pos }) => ({ offset: pos[0], message: TEXTS[code] ?? message.split('\n')[0] }));
  const spaces = document.errors.some(({ code }) => code === TOO_DEEP) ? [] : misplacedSpaces(text, document);
  const found = spaces.length > 0 ? spaces : ofParser;
  const errors = found
    .slice(0, MAX_SYNTAX_ERRORS)
    .map(({ offset, message }) => `${positionOf(name, lines, offset)}: ${message}`);
  if (found.length > errors.length) errors.push(`${name}: ${found.length - errors.length} more errors of syntax`);
  // A document marker with nothing after it is an empty file.
  const { contents } = document;
  if (isScalar(contents) && contents.value === null && contents.source === '') document.contents = null;
  return { document, lines, errors };
}

/** Prints a document. Numbers and booleans keep their spelling, because a text setting such as `012345` depends on it. */
export function printYaml(document: Document): string {
  const copy = document.clone();
  copy.schema.tags = copy.schema.tags.map((tag) => (TYPED_TAG.test(tag.tag) ? keepingSource(tag as ScalarTag) : tag));
  return copy.toString(PRINT_OPTIONS);
}

function keepingSource(tag: ScalarTag): ScalarTag {
  return { ...tag, stringify: (item, ...rest) => item.source ?? tag.stringify?.(item, ...rest) ?? String(item.value) };
}

/** Finds aliases that cannot be resolved. The parser reports them only when values are read, and without a position. */
export function aliasErrors({ document, lines }: ParsedYaml, name: string, rootPath: string): string[] {
  const anchors = new Map<string, Node>();
  const errors: string[] = [];
  visit(document, {
    Node: (_, node, ancestors) => {
      if (!isAlias(node)) {
        if (node.anchor !== undefined) anchors.set(node.anchor, node);
        return;
      }
      const at = node.range?.[0] ?? 0;
      const target = anchors.get(node.source);
      const isWithin = (target?.range?.[1] ?? 0) > at;
      if (target !== undefined && !isWithin) return;
      const keys = ancestors.filter(isPair).map(({ key }) => String(key));
      const why = isWithin ? 'what it is part of' : `nothing: no &${node.source} comes before it`;
      const message = isPublicPath([rootPath, ...keys].filter((key) => key !== '').join('.'))
        ? `*${node.source} stands for ${why}`
        : 'the alias has no anchor before it; a value that starts with "*" needs quotes';
      errors.push(`${positionOf(name, lines, at)}: ${message}`);
    },
  });
  return errors;
}

function positionOf(name: string, lines: LineCounter, offset: number): string {
  const { line, col } = lines.linePos(offset);
  return `${name}:${line}:${col}`;
}
