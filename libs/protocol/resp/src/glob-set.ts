/**
 * A set of glob patterns that finds those that match a text without trying all of them.
 *
 * Each pattern is filed under one *anchor*: a short run of its literal bytes, which every matching text must contain. The
 * anchor is the run with the lowest *load*, which is the cost of trying its patterns, so it does not matter where the
 * patterns differ. A lookup hashes the text's substrings, and tries only the patterns of the anchors that it finds.
 */
import { latin1Bytes } from '#libs/foundation/kernel';
import { literalRuns, matchCost } from './glob-elements.js';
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
  readonly position: number;
  /** Its index among the patterns of its anchor. */
  index: number;
  /** The number of the last lookup that tried this pattern. A text can contain an anchor several times. */
  triedIn: number;
}

export class GlobSet {
  private readonly members = new Map<string, Member>();
  private readonly byAnchor = new Map<number, Member[]>();
  /** By {@link groupOf} an anchor. */
  private readonly loads = new Map<number, number>();
  /** The number of patterns for each length of an anchor. */
  private readonly lengthCounts = new Uint32Array(MAX_ANCHOR_BYTES + 1);
  private readonly found: Member[] = [];
  private additions = 0;
  private lookups = 0;

  /** `pattern` has one character per byte. */
  add(pattern: string): void {
    if (this.members.has(pattern)) return;
    const glob = latin1Bytes(pattern);
    const { hash, length } = lightestAnchor(glob, (group) => this.loads.get(group) ?? 0);
    const others = this.byAnchor.get(hash);
    const member = { hash, length, pattern, glob, position: this.additions++, index: others?.length ?? 0, triedIn: 0 };
    this.members.set(pattern, member);
    this.lengthCounts[length]++;
    addLoad(this.loads, member, matchCost(glob));
    if (others === undefined) this.byAnchor.set(hash, [member]);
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
    this.lengthCounts[member.length]--;
    addLoad(this.loads, member, -matchCost(member.glob));
    const filed = this.byAnchor.get(member.hash) as Member[];
    const last = filed.pop() as Member;
    if (filed.length === 0) this.byAnchor.delete(member.hash);
    if (last === member) return;
    last.index = member.index;
    filed[last.index] = last;
  }

  /** Returns the patterns that match a text, in the order in which they were added. Allocates only if some do. */
  matching(buffer: Uint8Array, offset: number, length: number): readonly string[] {
    if (this.members.size === 0) return NO_PATTERNS;
    const { lengthCounts, found } = this;
    let longest = MAX_ANCHOR_BYTES;
    while (lengthCounts[longest] === 0) longest--;
    this.lookups++;
    this.tryAnchor(EMPTY_HASH, buffer, offset, length);
    for (let start = offset; start < offset + length; start++) {
      const maxLength = Math.min(longest, offset + length - start);
      for (let i = 0, hash = EMPTY_HASH; i < maxLength; i++) {
        hash = extendHash(hash, buffer[start + i]);
        if (lengthCounts[i + 1] !== 0) this.tryAnchor(hash, buffer, offset, length);
      }
    }
    if (found.length === 0) return NO_PATTERNS;
    const patterns = found.sort(byPosition).map(({ pattern }) => pattern);
    found.length = 0;
    return patterns;
  }

  private tryAnchor(hash: number, buffer: Uint8Array, offset: number, length: number): void {
    const filed = this.byAnchor.get(hash);
    if (filed === undefined || filed[0].triedIn === this.lookups) return;
    for (const member of filed) {
      member.triedIn = this.lookups;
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

/** FNV-1a, cut to the integers that V8 does not box. A collision only costs a failed match. */
function extendHash(hash: number, byte: number): number {
  return Math.imul(hash ^ byte, 0x01000193) & 0x3fffffff;
}

function byPosition(a: Member, b: Member): number {
  return a.position - b.position;
}
