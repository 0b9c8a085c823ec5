/**
 * YAML scalars together with how they were written. YAML reads `012345` as a number, `!abc` as a tag, `&abc` as an anchor
 * and `#abc` as a comment. For a text setting, and above all for a password, the user meant the characters.
 */
import { isScalar, Scalar, visit, type Document } from 'yaml';
import { SETTINGS_BY_PATH } from './schema.js';
import type { Setting } from './setting.js';

export class WrittenScalar {
  /** The value as YAML types it. */
  readonly value: unknown;
  /** The value before YAML types it. */
  readonly text: string;
  /** Nothing follows the key except a tag, an anchor or a comment. */
  readonly isBlank: boolean;
  readonly isBlock: boolean;
  readonly tag: string | undefined;
  readonly hasAnchor: boolean;
  readonly isAliased: boolean;
  /** A `#` with text right after it stands where the value would be. */
  readonly looksCommentedOut: boolean;

  constructor(node: Scalar, source: string, aliased: ReadonlySet<string>) {
    this.value = node.value;
    this.text = node.source ?? String(node.value);
    this.isBlank = node.type === Scalar.PLAIN && this.text === '';
    this.isBlock = node.type === Scalar.BLOCK_LITERAL || node.type === Scalar.BLOCK_FOLDED;
    this.tag = node.tag;
    this.hasAnchor = node.anchor !== undefined;
    this.isAliased = node.anchor !== undefined && aliased.has(node.anchor);
    const comment = /[ \t]*#\S/y;
    comment.lastIndex = node.range?.[1] ?? 0;
    this.looksCommentedOut = this.isBlank && comment.test(source);
  }
}

export interface Finding {
  readonly isError: boolean;
  readonly message: string;
}

const STANDARD_TAG = /^tag:yaml\.org,2002:(?:str|int|float|bool|null)$/;
const VARIABLE = /\$\{[A-Za-z_][^}]*\}|^\$[A-Z_][A-Z0-9_]*$|^\$\([A-Z_][A-Z0-9_]*\)$/;

/** Wraps every scalar value of the document, so that `toJS` carries it through aliases and merge keys. */
export function wrapScalars(document: Document, source: string): void {
  const aliased = new Set<string>();
  visit(document, { Alias: (_, node) => void aliased.add(node.source) });
  visit(document, {
    Node: (key, node) => {
      if (key === 'key') return visit.SKIP;
      if (isScalar(node)) node.value = new WrittenScalar(node, source, aliased);
      return undefined;
    },
  });
}

/** Reports a scalar that YAML reads differently from what the user most likely meant. Never quotes the scalar. */
export function findingOf(scalar: WrittenScalar, setting: Setting, path: string): Finding | undefined {
  const { tag, text, isBlank } = scalar;
  const isSecret = setting.notes.secret === true;
  if (tag !== undefined && !STANDARD_TAG.test(tag) && (tag !== '!' || isBlank || isSecret)) {
    return needsQuotes('!', 'a tag', true);
  }
  if (setting.isText !== true) return undefined;
  if (isBlank && scalar.hasAnchor && (isSecret || !scalar.isAliased)) return needsQuotes('&', 'an anchor', true);
  if (scalar.looksCommentedOut) return needsQuotes('#', 'a comment', isSecret || path.startsWith('security.'));
  if (VARIABLE.test(text)) return { isError: false, message: variableAdvice(path) };
  if (scalar.hasAnchor && !scalar.isAliased) return needsQuotes('&', 'an anchor', false);
  return isSecret ? secretFinding(scalar) : undefined;
}

function secretFinding({ value, text, tag, isBlank, isBlock }: WrittenScalar): Finding | undefined {
  if (isBlank && tag !== undefined) return needsQuotes('!', 'a tag', true);
  if (isBlock && text.trim() === '') return needsQuotes('|" or ">', 'a block of text', true);
  if (isBlock && text.endsWith('\n')) return { isError: false, message: 'ends with a line break; "|-" removes it' };
  if (value !== null) return undefined;
  return { isError: false, message: 'has no value and counts as not set; if that is intended, remove the line' };
}

function needsQuotes(start: string, meaning: string, isError: boolean): Finding {
  return { isError, message: `a value that starts with "${start}" needs quotes, because YAML reads it as ${meaning}` };
}

function variableAdvice(path: string): string {
  const row = SETTINGS_BY_PATH.get(path.split('[', 1)[0]);
  const names = [row?.variables, row?.fileVariables].flatMap(
    (variables) => variables?.findLast((name) => name.startsWith('HC_')) ?? [],
  );
  return `is used literally, because variables are not expanded; set ${names.join(' or ')} instead`;
}
