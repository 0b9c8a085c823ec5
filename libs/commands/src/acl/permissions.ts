/** Checks requests against the ACL rules of one user. Every path that runs a command for a user calls `denial`. */
import { allowsAllStores, confiningStore, isUnrestricted, type UserRules } from '#libs/control/cluster';
import { ALL_DATABASES, latin1Bytes } from '#libs/foundation/kernel';
import { channelPrefixOf } from '#libs/protocol/resp';
import { type Request, requestOfWords } from '../arguments/request.js';
import type { CommandDirectory } from '../table/command-directory.js';
import type { SubscriptionKind } from '../pubsub/channels.js';
import type { CommandRow } from '../table/command-row.js';
import { type Denial, DENIAL_REASONS } from './denial.js';
import { SelectorCheck } from './selector-check.js';

export class Permissions {
  /** The only store that the user may use, if it is confined. To such a user, that store is the whole server. */
  readonly ownStore: string | undefined;
  /** The start of the internal names of the user's channels. Empty if they are shared. */
  readonly channelPrefix: string;
  /** Whether a selector has a rule for databases. */
  readonly limitsDatabases: boolean;
  private readonly selectors: readonly SelectorCheck[];

  private constructor(
    readonly rules: UserRules,
    private readonly table: CommandDirectory,
  ) {
    this.ownStore = confiningStore(rules);
    this.channelPrefix = rules.hasPrivateChannels ? channelPrefixOf(this.ownStore ?? '') : '';
    this.limitsDatabases = [rules.root, ...rules.selectors].some(({ databases }) => databases !== undefined);
    const maySelect = (store: string): boolean => this.maySelect(store);
    const user = { ownStore: this.ownStore, maySelect };
    this.selectors = [rules.root, ...rules.selectors].map((selector) => new SelectorCheck(selector, table, user));
  }

  /** Returns undefined for rules that allow everything, so that callers skip all checks with one comparison. */
  static of(rules: UserRules | undefined, table: CommandDirectory): Permissions | undefined {
    if (rules === undefined || isUnrestricted(rules)) return undefined;
    return new Permissions(rules, table);
  }

  /**
   * Returns why the request may not run in `database` of `store`, or undefined if one selector allows all of it. If all
   * selectors refuse, the denial is from the one whose check got furthest. A command that wraps another command is
   * checked alone, so the caller must check the inner one too. `isSelected` is false if the caller has named the
   * store without SELECT, as on REST.
   */
  denial(
    command: CommandRow,
    request: Request,
    store: string,
    database: number,
    isSelected = true,
  ): Denial | undefined {
    let furthest: Denial | undefined;
    for (const selector of this.selectors) {
      const denial =
        selector.databaseDenial(command, request, store, database) ??
        selector.denial(command, request, store, isSelected);
      if (denial === undefined) return undefined;
      if (furthest === undefined || rankOf(denial) > rankOf(furthest)) furthest = denial;
    }
    return furthest;
  }

  /** Whether the user may run the command with some keys, stores and channels. */
  allowsCommand(command: CommandRow, request: Request): boolean {
    return this.selectors.some((selector) => selector.allowsCommand(command, request));
  }

  allowsStore(name: string): boolean {
    return this.selectors.some((selector) => selector.allowsStore(name));
  }

  get allowsAllStores(): boolean {
    return this.ownStore === undefined && [this.rules.root, ...this.rules.selectors].some(allowsAllStores);
  }

  /** Whether the user may use the entries of a store that it names without SELECT, as on REST. */
  allowsEntries(store: string): boolean {
    return this.selectors.some((selector) => selector.allowsEntries(store, false));
  }

  /** Whether the user may learn of a key in a store, as from KEYS or a keyspace notification. */
  showsKey(store: string, buffer: Uint8Array, offset: number, length: number, database = ALL_DATABASES): boolean {
    return this.selectors.some((each) => each.allowsKey('R', buffer, offset, length) && covers(each, store, database));
  }

  /** Whether {@link showsKey} may hold for some database. */
  showsKeyAnywhere(store: string, key: Uint8Array): boolean {
    return this.selectors.some((each) => each.allowsKey('R', key, 0, key.length) && each.allowsStore(store));
  }

  readableBy(command: CommandRow, request: Request, store: string, database: number): (key: Uint8Array) => boolean {
    const selectors = this.selectors.filter(
      (each) => each.allowsCommand(command, request) && covers(each, store, database),
    );
    return (key) => selectors.some((each) => each.allowsKey('R', key, 0, key.length));
  }

  showsAllKeys(store: string, database = ALL_DATABASES): boolean {
    return this.selectors.some((each) => each.allowsAllKeysOf('*', 'R') && covers(each, store, database));
  }

  shownPatterns(store: string, database = ALL_DATABASES): readonly Uint8Array[] | undefined {
    if (this.showsAllKeys(store, database)) return undefined;
    return this.selectors.flatMap((each) => (covers(each, store, database) ? each.readablePatterns() : []));
  }

  /** Returns those of the keys that one selector lets the user write with this request, which does not name them. */
  writableKeys(
    command: CommandRow,
    request: Request,
    { store, database }: { readonly store: string; readonly database: number },
    keys: readonly Uint8Array[],
  ): Uint8Array[] {
    const selectors = this.selectors.filter(
      (each) => each.allowsDatabase(database) && each.denial(command, request, store, true) === undefined,
    );
    return keys.filter((key) => selectors.some((each) => each.allowsKey('W', key, 0, key.length)));
  }

  /** Whether the user may learn who has made a change. That reveals what CLIENT LIST does. */
  showsAuthors(): boolean {
    const request = requestOfWords(['client', 'list'].map(latin1Bytes));
    const command = this.table.lookup(request);
    return command !== undefined && this.allowsCommand(command, request);
  }

  /** Whether a blocked read of a store's change feed may still be answered. */
  showsFeed(store: string, isSelected: boolean): boolean {
    return this.selectors.some(
      (each) =>
        each.allowsAllKeysOf('*', 'R') && each.allowsDatabase(ALL_DATABASES) && each.allowsEntries(store, isSelected),
    );
  }

  /** Whether a subscription may stay after the rules have changed. */
  allowsSubscription(kind: SubscriptionKind, name: string): boolean {
    const bytes = latin1Bytes(name);
    return this.selectors.some((each) => each.allowsChannel(kind === 'patterns', bytes, 0, bytes.length));
  }

  private maySelect(store: string): boolean {
    const select = this.table.byName('select');
    const request = requestOfWords(['select', store].map(latin1Bytes));
    return (
      select !== undefined && this.selectors.some((each) => each.denial(select, request, store, true) === undefined)
    );
  }
}

function covers(selector: SelectorCheck, store: string, database: number): boolean {
  return selector.allowsDatabase(database) && selector.allowsStore(store);
}

function rankOf({ reason, argument = 0 }: Denial): number {
  return DENIAL_REASONS.indexOf(reason) * 2 ** 32 + argument;
}
