/** Evaluates paths. Matches come in document order, and a recursive segment matches in a value before its descendants. */
import { assertNever, utf8Text } from '#libs/foundation/kernel';
import { childCount, elementOf, forEachCounted, forEachElement, memberOf, type Visitor } from '../document/children.js';
import { areEqual, compareScalars, spendOn } from '../document/compare.js';
import { type Holder, type JsonNode, Page } from '../document/node.js';
import { TAG } from '../value/encoding.js';
import { JSON_BOUNDS, JsonError } from '../value/json-error.js';
import { spend } from '../value/steps.js';
import type { Comparison, Condition, Operand, Path, Segment, Selector } from './path.js';
import { compileRegex, type Regex } from './regex.js';

/** Returns the matches of a path, or only the first `limit` of them. */
export function select(root: JsonNode, { segments, isStatic }: Path, limit = Infinity): JsonNode[] {
  if (isStatic) {
    const match = followStatic(root, segments, segments.length);
    return match === undefined ? [] : [match];
  }
  const { maxMatches, maxRepeatedValues } = JSON_BOUNDS;
  const matches: JsonNode[] = [];
  let held = 0;
  let maxHeld: number = maxRepeatedValues;
  new Evaluation(root).walk(root, segments, 0, (match) => {
    if (matches.length === maxMatches) throw new JsonError(`ERR the JSON path has more than ${maxMatches} matches`);
    held += hold(match);
    if (held > maxHeld) maxHeld = checkHeld(root, held);
    return matches.push(match) >= limit;
  });
  return matches;
}

/** Marks a match and the holders around it, and returns how many of them were not marked yet. */
function hold(match: JsonNode): number {
  let count = 0;
  for (let each: Holder | undefined = match; each !== undefined && !each.isHeld; count++) {
    each.isHeld = true;
    each = each instanceof Page ? each.outer : each.holder;
  }
  return count;
}

/** Returns the number of values that the matches in this document may hold. Throws if they hold more. */
function checkHeld({ pages }: JsonNode, held: number): number {
  const { maxHeldValues, maxRepeatedValues } = JSON_BOUNDS;
  if (held > maxHeldValues)
    throw new JsonError(`ERR the matches of the JSON path and their containers are more than ${maxHeldValues} values`);
  const inDocument = maxRepeatedValues + pages.textBytes;
  if (held > inDocument)
    throw new JsonError(`ERR the JSON path repeats its matches too often: more than ${inDocument} values`);
  return Math.min(maxHeldValues, inDocument);
}

/** Follows the first `count` segments of a static path. */
export function followStatic(root: JsonNode, segments: readonly Segment[], count: number): JsonNode | undefined {
  let node: JsonNode | undefined = root;
  for (let i = 0; i < count && node !== undefined; i++) node = childOf(node, segments[i].selectors[0]);
  return node;
}

function childOf(node: JsonNode, selector: Selector): JsonNode | undefined {
  if (selector.kind === 'name') return node.isObject ? memberOf(node, selector.name) : undefined;
  if (selector.kind !== 'index' || !node.isArray) return undefined;
  // As in Redis, an index before the start selects the first element, but one after the end selects nothing.
  return elementOf(node, selector.index < 0 ? Math.max(childCount(node) + selector.index, 0) : selector.index);
}

function forEachInSlice(array: JsonNode, { start, end, step }: Selector & { kind: 'slice' }, visit: Visitor): boolean {
  const length = childCount(array);
  const [lowest, highest] = step > 0 ? [0, length] : [-1, length - 1];
  const clamp = (index: number): number => Math.min(Math.max(index < 0 ? length + index : index, lowest), highest);
  const first = start === undefined ? (step > 0 ? lowest : highest) : clamp(start);
  const stop = end === undefined ? (step > 0 ? highest : lowest) : clamp(end);
  if (step === 1) {
    let isStopped = false;
    forEachElement(array, first, (element) => element.index >= stop || (isStopped = visit(element) === true));
    return isStopped;
  }
  for (let index = first; step > 0 ? index < stop : step < 0 && index > stop; index += step) {
    if (visit(elementOf(array, index)!)) return true;
  }
  return false;
}

class Evaluation {
  /** The last pattern that a filter used. Undefined stands for an invalid one, which matches nothing. */
  private readonly regexes = new Map<Operand, { readonly pattern: string; readonly regex: Regex | undefined }>();

  constructor(private readonly root: JsonNode) {}

  /** Applies the segments from `nth` on. Returns true if the visitor has stopped the evaluation. */
  walk(node: JsonNode, segments: readonly Segment[], nth: number, visit: Visitor): boolean {
    spend(1);
    if (nth === segments.length) return visit(node) === true;
    if (!node.isArray && !node.isObject) return false;
    const { selectors, isRecursive } = segments[nth];
    const next = (child: JsonNode): boolean => this.walk(child, segments, nth + 1, visit);
    for (const selector of selectors) if (this.apply(selector, node, next)) return true;
    return isRecursive && forEachCounted(node, (child) => this.walk(child, segments, nth, visit));
  }

  private apply(selector: Selector, node: JsonNode, visit: Visitor): boolean {
    spend(1);
    switch (selector.kind) {
      case 'name':
      case 'index': {
        const child = childOf(node, selector);
        return child !== undefined && visit(child) === true;
      }
      case 'wildcard':
        return forEachCounted(node, visit);
      case 'slice':
        return node.isArray && forEachInSlice(node, selector, visit);
      case 'filter':
        return forEachCounted(node, (child) => this.holds(selector.condition, child) && visit(child));
      default:
        return assertNever(selector);
    }
  }

  private holds(condition: Condition, node: JsonNode): boolean {
    spend(1);
    switch (condition.kind) {
      case 'or':
        return condition.conditions.some((each) => this.holds(each, node));
      case 'and':
        return condition.conditions.every((each) => this.holds(each, node));
      case 'not':
        return !this.holds(condition.condition, node);
      case 'exists': {
        const { operand } = condition;
        if (operand.kind === 'literal') return operand.value.tag !== TAG.FALSE;
        return this.someValue(operand, node, () => true);
      }
      case 'compare': {
        const { comparison, left, right } = condition;
        const test = comparison === '!=' ? '==' : comparison;
        const hasPair = this.someValue(left, node, (a) =>
          this.someValue(right, node, (b) => (test === '=~' ? this.matches(a, b, right) : compare(test, a, b))),
        );
        return comparison === '!=' ? !hasPair : hasPair;
      }
      default:
        return assertNever(condition);
    }
  }

  /** Whether a literal, or any match of a query, passes the test. */
  private someValue(operand: Operand, node: JsonNode, test: (value: JsonNode) => boolean): boolean {
    if (operand.kind === 'literal') return test(operand.value);
    return this.walk(operand.isRelative ? node : this.root, operand.segments, 0, test);
  }

  private matches(subject: JsonNode, patternNode: JsonNode, operand: Operand): boolean {
    if (!subject.isString || !patternNode.isString) return false;
    let known = this.regexes.get(operand);
    if (known === undefined || operand.kind === 'query') {
      const pattern = decoded(patternNode);
      if (known?.pattern !== pattern)
        this.regexes.set(operand, (known = { pattern, regex: compileRegex(pattern, spend) }));
    }
    return known.regex?.test(decoded(subject)) ?? false;
  }
}

function decoded(node: JsonNode): string {
  spendOn(node);
  const { buffer, start, end } = node.text;
  return utf8Text(buffer.subarray(start, end));
}

function compare(comparison: Exclude<Comparison, '=~' | '!='>, left: JsonNode, right: JsonNode): boolean {
  if (comparison === '==') return areEqual(left, right, false);
  spendOn(left);
  const order = compareScalars(left, right);
  if (comparison.length === 2 && order === 0) return true;
  return comparison[0] === '<' ? order < 0 : order > 0;
}
