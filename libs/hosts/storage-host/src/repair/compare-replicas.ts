/** Decides which version of an entry wins if its owners differ. */
import { latin1Text } from '#libs/foundation/kernel';
import type { OwnersEntry } from './compare-messages.js';

/**
 * Why a version wins: more owners have it than any other; there is no such version and it is the primary's, which
 * clients have read; or it is the one that is not damaged.
 */
export type Reason = 'majority' | 'primary' | 'readable';

/** An entry that differs between owners. */
export interface Verdict {
  readonly database: number;
  readonly key: Uint8Array;
  /** Each owner's version, in the order of the lists, the primary first. Undefined if the owner lacks the key. */
  readonly replicas: readonly (OwnersEntry | undefined)[];
  /** The owner whose version, or lack of one, wins. */
  readonly winner: number;
  readonly reason: Reason;
}

/** Compares the owners' entries of one range at one position. The primary's list comes first. */
export function compareReplicas(owners: readonly (readonly OwnersEntry[])[]): readonly Verdict[] {
  const byKey = new Map<string, (OwnersEntry | undefined)[]>();
  owners.forEach((entries, owner) => {
    for (const entry of entries) {
      const name = nameOf(entry);
      let replicas = byKey.get(name);
      if (replicas === undefined) byKey.set(name, (replicas = owners.map(() => undefined)));
      replicas[owner] = entry;
    }
  });
  const verdicts: Verdict[] = [];
  for (const replicas of byKey.values()) {
    if (replicas.every((copy) => isSame(copy, replicas[0]))) continue;
    const { database, key } = replicas.find((copy) => copy !== undefined) as OwnersEntry;
    verdicts.push({ database, key, replicas, ...check(replicas) });
  }
  return verdicts;
}

/** Whether two owners have the same version of a key. */
export function isSame(a: OwnersEntry | undefined, b: OwnersEntry | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return a.high === b.high && a.low === b.low;
}

/** Returns the owners whose version has lost. */
export function losersOf({ replicas, winner }: Verdict): number[] {
  return replicas.flatMap((copy, owner) => (isSame(copy, replicas[winner]) ? [] : owner));
}

/** Damaged versions have no vote. In a tie, the primary's version wins. */
function check(replicas: readonly (OwnersEntry | undefined)[]): { readonly winner: number; readonly reason: Reason } {
  const votes = replicas.map((copy) =>
    copy?.isDamaged === true ? 0 : replicas.filter((other) => isSame(copy, other)).length,
  );
  const most = Math.max(...votes);
  const winner = votes.indexOf(most);
  const isTied = votes.some((count, owner) => count === most && !isSame(replicas[owner], replicas[winner]));
  if (isTied && votes[0] > 0) return { winner: 0, reason: 'primary' };
  return { winner, reason: most > 1 ? 'majority' : 'readable' };
}

function nameOf({ database, key }: OwnersEntry): string {
  return String.fromCharCode(database) + latin1Text(key, 0, key.length);
}
