/**
 * A set of glob patterns that finds those that match a text without trying all of them.
 *
 * Each pattern is filed under one *anchor*: a short run of its literal bytes, which every matching text must contain. The
 * anchor is the run with the lowest *load*, which is the cost of trying its patterns, so it does not matter where the
 * patterns differ. A lookup hashes the text's substrings, and tries only the patterns of the anchors that it finds.
 * A text can contain very many anchors, so a lookup skips the patterns that would take it above `maxPatternSteps`.
 */
import { BOUNDS, latin1Bytes } from '#libs/foundation/kernel';
import { literalRuns, matchCost, matchSteps, searchedBytes } from './glob-elements.js';
import { globMatch } from './glob-match.js';

const MAX_ANCHOR_BYTES = 16;
/** A long text contains most of the shorter anchors, so these share the load of the empty one. */
const MIN_SELECTIVE_BYTES = 3;
/** The hash of the empty anchor, which patterns without a literal byte have. */
const EMPTY_HASH = 1;
const NO_PATTERNS: readonly string[] = [];

interface Anchor {
  readonly hash: number;
  readonly length: number;
}

interface Member extends Anchor {
  readonly pattern: string;
  readonly glob: Uint8Array;
  readonly searched: number;
  readonly position: number;
  /** Its index among the patterns of its anchor. */
  index: number;
  /** The number of the last lookup that tried this pattern. A text can contain an anchor several times. */
  triedIn: number;
}

export class GlobSet {
  /** The patterns that the last lookup has returned without trying them. */
  readonly skipped = new Set<string>();
  private readonly members = new Map<string, Member>();
  /** By the length of an anchor, and then by its hash. */
  private readonly byAnchor = Array.from({ length: MAX_ANCHOR_BYTES + 1 }, () => new Map<number, Member[]>());
  /** By {@link groupOf} an anchor. */
  private readonly loads = new Map<number, number>();
  private readonly found: Member[] = [];
  /** A bit for each length that an anchor has. */
  private lengths = 0;
  private additions = 0;
  private lookups = 0;
  private stepsLeft = 0;

  /** `pattern` has one character per byte. */
  add(pattern: string): void {
    if (this.members.has(pattern)) return;
    const glob = latin1Bytes(pattern);
    const { hash, length } = lightestAnchor(glob, (group) => this.loads.get(group) ?? 0);
    const others = this.byAnchor[length].get(hash);
    const [searched, index] = [searchedBytes(glob), others?.length ?? 0];
    const member = { hash, length, pattern, glob, searched, position: this.additions++, index, triedIn: 0 };
    this.members.set(pattern, member);
    this.lengths |= 1 << length;
    addLoad(this.loads, member, matchCost(glob));
    if (others === undefined) this.byAnchor[length].set(hash, [member]);
    else others.push(member);
  }

  /** Returns whether adding these patterns, in this order, would keep the load of their anchors within `maxLoad`. */
  fits(patterns: readonly string[], maxLoad: number): boolean {
    const added = new Map<number, number>();
    const loadOf = (group: number): number => (this.loads.get(group) ?? 0) + (added.get(group) ?? 0);
    for (const pattern of new Set(patterns)) {
      if (this.members.has(pattern)) continue;
      const glob = latin1Bytes(pattern);
      const anchor = lightestAnchor(glob, loadOf);
      const [load, cost] = [loadOf(groupOf(anchor)), matchCost(glob)];
      // The length of a single pattern has its own limit.
      if (load > 0 && load + cost > maxLoad) return false;
      addLoad(added, anchor, cost);
    }
    return true;
  }

  delete(pattern: string): void {
    const member = this.members.get(pattern);
    if (member === undefined) return;
    this.members.delete(pattern);
    addLoad(this.loads, member, -matchCost(member.glob));
    const filed = this.byAnchor[member.length].get(member.hash) as Member[];
    const last = filed.pop() as Member;
    if (filed.length === 0) this.byAnchor[member.length].delete(member.hash);
    if (this.byAnchor[member.length].size === 0) this.lengths &= ~(1 << member.length);
    if (last === member) return;
    last.index = member.index;
    filed[last.index] = last;
  }

  /**
   * Returns the patterns that match a text, in the order in which they were added, and then the {@link skipped} ones,
   * which may match it. Allocates only if there are any.
   */
  matching(buffer: Uint8Array, offset: number, length: number): readonly string[] {
    const { byAnchor, lengths, found, skipped } = this;
    if (skipped.size > 0) skipped.clear();
    if (this.members.size === 0) return NO_PATTERNS;
    const longest = 31 - Math.clz32(lengths);
    this.lookups++;
    this.stepsLeft = BOUNDS.maxPatternSteps;
    this.tryAnchor(byAnchor[0].get(EMPTY_HASH), buffer, offset, length);
    for (let start = offset; start < offset + length; start++) {
      const maxLength = Math.min(longest, offset + length - start);
      for (let i = 0, hash = EMPTY_HASH; i < maxLength; i++) {
        hash = extendHash(hash, buffer[start + i]);
        if ((lengths & (2 << i)) !== 0) this.tryAnchor(byAnchor[i + 1].get(hash), buffer, offset, length);
      }
    }
    if (found.length === 0 && skipped.size === 0) return NO_PATTERNS;
    const patterns = found.sort(byPosition).map(({ pattern }) => pattern);
    found.length = 0;
    return skipped.size === 0 ? patterns : [...patterns, ...skipped];
  }

  private tryAnchor(filed: Member[] | undefined, buffer: Uint8Array, offset: number, length: number): void {
    if (filed === undefined || filed[0].triedIn === this.lookups) return;
    for (const member of filed) {
      member.triedIn = this.lookups;
      const steps = matchSteps(member.glob.length, member.searched, length);
      if (steps > this.stepsLeft) {
        this.skipped.add(member.pattern);
        continue;
      }
      this.stepsLeft -= steps;
      if (globMatch(member.glob, buffer, offset, length)) this.found.push(member);
    }
  }
}

function lightestAnchor(glob: Uint8Array, loadOf: (group: number) => number): Anchor {
  let lightest: Anchor = { hash: EMPTY_HASH, length: 0 };
  let lowest = Infinity;
  // Names usually differ at their ends.
  for (const run of literalRuns(glob).toReversed()) {
    const length = Math.min(run.length, MAX_ANCHOR_BYTES);
    for (let start = run.length - length; start >= 0 && lowest > 0; start--) {
      let hash = EMPTY_HASH;
      for (let i = 0; i < length; i++) hash = extendHash(hash, run[start + i]);
      const anchor = { hash, length };
      const load = loadOf(groupOf(anchor));
      if (load < lowest) [lightest, lowest] = [anchor, load];
    }
  }
  return lightest;
}

function groupOf({ hash, length }: Anchor): number {
  return length < MIN_SELECTIVE_BYTES ? EMPTY_HASH : hash;
}

function addLoad(loads: Map<number, number>, anchor: Anchor, cost: number): void {
  const group = groupOf(anchor);
  const load = (loads.get(group) ?? 0) + cost;
  if (load === 0) loads.delete(group);
  else loads.set(group, load);
}

/** FNV-1a, cut to the integers that V8 does not box. A collision costs the steps of a failed match. */
function extendHash(hash: number, byte: number): number {
  return (Math.imul(hash ^ byte, 0x01000193) << 1) >> 1;
}

function byPosition(a: Member, b: Member): number {
  return a.position - b.position;
}
