/** Logins and permission checks for callers without a RESP connection, such as REST requests. */
import { type CommandDirectory, denialError, requestOfWords, type VisibleKeys } from '#libs/commands';
import { assert } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import { DEFAULT_USER, type Login, loginOf, type UserDirectory } from './user-directory.js';

/** A user on whose behalf a request runs. Every member reflects the user's current state. */
export interface Caller {
  /** The user that has logged in. Undefined for a caller without a user and password. */
  readonly user: string | undefined;
  /** False once the caller's credentials are no longer accepted. */
  isAdmitted(): boolean;
  isRestricted(): boolean;
  /** Whether the user may run the command with these keys in the store. A refusal is not logged. */
  allows(words: readonly Uint8Array[], store: string, database?: number): boolean;
  /** Returns the NOPERM error line if the user may not run the command in the store, and logs the refusal. */
  refusalOf(words: readonly Uint8Array[], store: string, database?: number): string | undefined;
  /** Whether the user may run the command with some keys and stores. A refusal is not logged. */
  mayRun(words: readonly Uint8Array[]): boolean;
  /** The store to which the user is confined, if any. */
  ownStore(): string | undefined;
  allowsStore(name: string): boolean;
  /** Whether the user may also use the entries of the store. */
  allowsEntries(store: string): boolean;
  /** Undefined if the user is not restricted. */
  visibleKeys(): VisibleKeys | undefined;
}

/** `client` describes the caller in ACL LOG. Names and passwords have one character per byte. */
export class Callers {
  constructor(
    private readonly users: UserDirectory,
    private readonly commands: CommandDirectory,
    private readonly clock: Clock,
  ) {}

  hasOtherUsers(): boolean {
    return this.users.hasOtherUsers;
  }

  needsNoPassword(name: string): boolean {
    return this.users.needsNoPassword(name);
  }

  /** Whether {@link logIn} would succeed. A refusal is not logged. */
  accepts(name: string, password: string): boolean {
    return this.users.admits(loginOf(name, password));
  }

  /** Returns undefined, and logs the attempt, if the user or the password is wrong. */
  logIn(name: string, password: string, client: string): Caller | undefined {
    const login = loginOf(name, password);
    if (this.users.admits(login)) return this.caller(name, login, client);
    this.users.log.add({ reason: 'auth', object: 'auth', username: name, clientInfo: client }, this.nowMs());
    return undefined;
  }

  /** Returns a caller with the rules of `default`, whether or not that user needs a password. */
  anonymous(client: string): Caller {
    return this.caller(DEFAULT_USER, undefined, client);
  }

  /** Calls `onChange` whenever users may have changed, until the returned function is called. */
  watch(onChange: () => void): () => void {
    return this.users.watch(onChange);
  }

  private caller(name: string, login: Login | undefined, client: string): Caller {
    const { users } = this;
    return {
      user: login?.name,
      isAdmitted: () => login === undefined || users.admits(login),
      isRestricted: () => users.permissionsOf(name) !== undefined,
      ownStore: () => users.permissionsOf(name)?.ownStore,
      allowsStore: (store) => users.permissionsOf(name)?.allowsStore(store) !== false,
      allowsEntries: (store) => users.permissionsOf(name)?.allowsEntries(store) !== false,
      visibleKeys: () => users.permissionsOf(name),
      allows: (words, store, database = 0) => {
        const request = requestOfWords(words);
        const command = this.commands.lookup(request);
        return (
          command !== undefined &&
          users.permissionsOf(name)?.denial(command, request, store, database, false) === undefined
        );
      },
      mayRun: (words) => {
        const request = requestOfWords(words);
        const command = this.commands.lookup(request);
        return command !== undefined && users.permissionsOf(name)?.allowsCommand(command, request) !== false;
      },
      refusalOf: (words, store, database = 0) => {
        const permissions = users.permissionsOf(name);
        if (permissions === undefined) return undefined;
        const request = requestOfWords(words);
        const command = this.commands.lookup(request);
        assert(command !== undefined, 'a caller asks only about commands that exist');
        const denial = permissions.denial(command, request, store, database, false);
        if (denial === undefined) return undefined;
        users.log.add(
          { ...denial, username: name, clientInfo: `${client} cmd=${command.name} user=${name}` },
          this.nowMs(),
        );
        return denialError(denial);
      },
    };
  }

  private nowMs(): number {
    return Math.floor(this.clock.wallMs());
  }
}
