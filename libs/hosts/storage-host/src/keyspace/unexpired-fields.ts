/**
 * A view of a hash that hides its expired fields. It is needed only while more fields have expired than one operation
 * removes, until active expiry has caught up.
 */
import type { Collection, Element } from '#libs/commands';

export class UnexpiredFields implements Collection {
  readonly isLarge = true;
  readonly hint = 0;
  readonly count: number;
  /** The rank in the whole hash of each unexpired field. Built at the first use. */
  private ranks: Uint32Array | undefined;

  constructor(
    private readonly hash: Collection,
    expiredCount: number,
    private readonly nowMs: number,
  ) {
    this.count = hash.count - expiredCount;
  }

  find(key: Uint8Array, offset: number, length: number): Element | undefined {
    const field = this.hash.find(key, offset, length);
    return this.isExpired(field) ? undefined : field;
  }

  at(rank: number): Element | undefined {
    if (rank < 0 || rank >= this.count) return undefined;
    this.ranks ??= this.findRanks();
    return this.hash.at(this.ranks[rank]);
  }

  next(): Element | undefined {
    let field = this.hash.next();
    while (this.isExpired(field)) field = this.hash.next();
    return field;
  }

  previous(): Element | undefined {
    let field = this.hash.previous();
    while (this.isExpired(field)) field = this.hash.previous();
    return field;
  }

  scan(cursor: number, count: number, visit: (element: Element) => void): number {
    return this.hash.scan(cursor, count, (field) => {
      if (!this.isExpired(field)) visit(field);
    });
  }

  packedStrings(): undefined {
    return undefined;
  }

  rankOf(member: Uint8Array, offset: number, length: number): number {
    return this.hash.rankOf(member, offset, length);
  }

  countBelow(score: number, inclusive: boolean): number {
    return this.hash.countBelow(score, inclusive);
  }

  countBelowKey(key: Uint8Array, offset: number, length: number): number {
    return this.hash.countBelowKey(key, offset, length);
  }

  private findRanks(): Uint32Array {
    const { hash } = this;
    const ranks = new Uint32Array(this.count);
    let found = 0;
    for (let rank = 0, field = hash.at(0); found < ranks.length; rank++, field = hash.next()) {
      if (!this.isExpired(field)) ranks[found++] = rank;
    }
    return ranks;
  }

  private isExpired(field: Element | undefined): boolean {
    return field !== undefined && field.score !== 0 && field.score <= this.nowMs;
  }
}
