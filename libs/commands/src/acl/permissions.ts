/** Checks requests against the ACL rules of one user. Every path that runs a command for a user calls `denial`. */
import { isUnrestricted, type UserRules } from '#libs/control/cluster';
import { latin1Bytes } from '#libs/foundation/kernel';
import type { Request } from '../arguments/request.js';
import type { CommandDirectory } from '../context/gateway-context.js';
import type { SubscriptionKind } from '../pubsub/channels.js';
import type { CommandRow } from '../table/command-row.js';
import { type Denial, DENIAL_REASONS } from './denial.js';
import { SelectorCheck } from './selector-check.js';

export class Permissions {
  private constructor(
    readonly rules: UserRules,
    private readonly selectors: readonly SelectorCheck[],
  ) {}

  /** Returns undefined for rules that allow everything, so that callers skip all checks with one comparison. */
  static of(rules: UserRules | undefined, table: CommandDirectory): Permissions | undefined {
    if (rules === undefined || isUnrestricted(rules)) return undefined;
    return new Permissions(
      rules,
      [rules.root, ...rules.selectors].map((selector) => new SelectorCheck(selector, table)),
    );
  }

  /**
   * Returns why the request may not run with `store` selected, or undefined if one selector allows all of it. If all
   * selectors refuse, the denial is from the one whose check got furthest. A command that wraps another command is
   * checked alone, so the caller must check the inner one too.
   */
  denial(command: CommandRow, request: Request, store: string): Denial | undefined {
    let furthest: Denial | undefined;
    for (const selector of this.selectors) {
      const denial = selector.denial(command, request, store);
      if (denial === undefined) return undefined;
      if (furthest === undefined || rankOf(denial) > rankOf(furthest)) furthest = denial;
    }
    return furthest;
  }

  allowsStore(name: string): boolean {
    return this.selectors.some((selector) => selector.allowsStore(name));
  }

  /** Whether the user may learn of a key in a store, as from KEYS or a keyspace notification. */
  showsKey(store: string, buffer: Uint8Array, offset: number, length: number): boolean {
    return this.selectors.some((each) => each.allowsKey('R', buffer, offset, length) && each.allowsStore(store));
  }

  showsAllKeys(store: string): boolean {
    return this.selectors.some((each) => each.allowsAllKeysOf('*', 'R') && each.allowsStore(store));
  }

  /** Whether a subscription may stay after the rules have changed. */
  allowsSubscription(kind: SubscriptionKind, name: string): boolean {
    const bytes = latin1Bytes(name);
    return this.selectors.some((each) => each.allowsChannel(kind === 'patterns', bytes, 0, bytes.length));
  }
}

function rankOf({ reason, argument = 0 }: Denial): number {
  return DENIAL_REASONS.indexOf(reason) * 2 ** 32 + argument;
}
