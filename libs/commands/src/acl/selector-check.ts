/** One selector, prepared for checking requests. */
import { allowsAllStores, DEFAULT_STORE_NAME, type KeyMode, type Selector } from '#libs/control/cluster';
import { ALL_DATABASES, latin1Bytes, latin1Text, MAX_DATABASES } from '#libs/foundation/kernel';
import { globMatch } from '#libs/protocol/resp';
import { argumentText, type Request } from '../arguments/request.js';
import type { CommandDirectory } from '../table/command-directory.js';
import { accessOfKey, hasKeys, keyIndexes, usesDatabase } from '../table/command-keys.js';
import type { CommandRow, KeyAccess } from '../table/command-row.js';
import { SELECTED_DATABASE, type Use } from '../table/request-uses.js';
import { AllowedCommands } from './allowed-commands.js';
import type { Denial } from './denial.js';
import { coversWholeServer } from './whole-server.js';

/** The mode that a request needs in a key pattern. Commands such as EXISTS need a matching pattern of any mode. */
type NeededMode = KeyMode | '';

/** Characters of a store name that an error repeats. Valid names are no longer. */
const MAX_STORE_CHARS = 64;
/** A pattern that is a literal prefix followed by one star. */
const PREFIX_PATTERN = /^[^*?[\\]*\*$/;

const ALL_STORES_DENIAL: Denial = { reason: 'store', object: '*', isPattern: true };

/** Holds the key indexes of most requests. A request with more keys gets its own array. */
const INDEXES = new Int32Array(64);

export class SelectorCheck {
  private readonly commands: AllowedCommands;
  private readonly keyGlobs: readonly { readonly glob: Uint8Array; readonly mode: KeyMode }[];
  private readonly channelGlobs: readonly Uint8Array[];
  private readonly storeGlobs: readonly Uint8Array[];

  constructor(
    private readonly selector: Selector,
    private readonly table: CommandDirectory,
    /** What follows from all selectors of the user: the store that confines it, and whether it may SELECT a store. */
    private readonly user: { readonly ownStore: string | undefined; maySelect(store: string): boolean },
  ) {
    const { commands, keys, channels, stores } = selector;
    this.commands = new AllowedCommands(commands, table);
    this.keyGlobs = keys === 'all' ? [] : keys.map(({ pattern, mode }) => ({ glob: latin1Bytes(pattern), mode }));
    this.channelGlobs = channels === 'all' ? [] : channels.map(latin1Bytes);
    this.storeGlobs = stores === 'all' ? [] : stores.map(latin1Bytes);
  }

  denial(command: CommandRow, request: Request, store: string, isSelected: boolean): Denial | undefined {
    if (!this.commands.allows(command, request)) return { reason: 'command', object: command.name };
    if (this.leavesOwnStore(command)) return ALL_STORES_DENIAL;
    const usesEntries = command.route !== 'gateway' && command.ignoresEntries !== true;
    if (usesEntries && !this.allowsEntries(store, isSelected)) return { reason: 'store', object: store };
    if (command.uses !== undefined) {
      for (const use of command.uses(request, store, this.user.ownStore)) {
        const denial = this.denialOfUse(use, request, isSelected ? store : undefined);
        if (denial !== undefined) return denial;
      }
    }
    return this.selector.keys !== 'all' && hasKeys(command) ? this.denialOfKeys(command, request) : undefined;
  }

  /** The part of the check that comes before {@link denial}. */
  databaseDenial(command: CommandRow, request: Request, store: string, selected: number): Denial | undefined {
    if (this.selector.databases === undefined) return undefined;
    if (command.databases === undefined) {
      const isAllowed = command.flags.includes('admin')
        ? !this.administersStore(command, request, store)
        : this.allowsDatabase(selected) || command.ignoresEntries === true || !usesDatabase(command);
      return isAllowed ? undefined : { reason: 'database', object: command.name };
    }
    for (const database of command.databases(request)) {
      if (this.allowsDatabase(database === SELECTED_DATABASE ? selected : database)) continue;
      const isNamed = database !== SELECTED_DATABASE && database !== ALL_DATABASES;
      return { reason: 'database', object: isNamed ? String(database) : command.name };
    }
    return undefined;
  }

  /** Only a selector without a database rule allows {@link ALL_DATABASES}. */
  allowsDatabase(database: number): boolean {
    const { databases } = this.selector;
    return databases === undefined || (database < MAX_DATABASES && databases.includes(database));
  }

  allowsCommand(command: CommandRow, request: Request): boolean {
    if (this.leavesOwnStore(command)) return false;
    const writesSomeKeys = this.selector.keys === 'all' || this.keyGlobs.some(({ mode }) => mode.includes('W'));
    return this.commands.allows(command, request) && (writesSomeKeys || !writesFirstKey(command, request));
  }

  allowsStore(name: string): boolean {
    if (this.selector.stores === 'all') return (this.user.ownStore ?? name) === name;
    const bytes = latin1Bytes(name);
    return this.storeGlobs.some((glob) => globMatch(glob, bytes));
  }

  /** The entries of a named store need a store rule or the right to SELECT it, unless the connection has selected it. */
  allowsEntries(store: string, isSelected: boolean): boolean {
    if (this.selector.stores !== 'all') return this.allowsStore(store);
    return isSelected || store === DEFAULT_STORE_NAME || this.user.maySelect(store);
  }

  allowsKey(mode: NeededMode, buffer: Uint8Array, offset: number, length: number): boolean {
    if (this.selector.keys === 'all') return true;
    for (const each of this.keyGlobs) {
      if (each.mode.includes(mode) && globMatch(each.glob, buffer, offset, length)) return true;
    }
    return false;
  }

  /** Empty if the selector allows all keys. */
  readablePatterns(): Uint8Array[] {
    return this.keyGlobs.filter(({ mode }) => mode.includes('R')).map(({ glob }) => glob);
  }

  /** Whether one rule covers every key that `wanted` matches: it is the same pattern, or a prefix of it with a star. */
  allowsAllKeysOf(wanted: string, neededMode: KeyMode): boolean {
    const { keys } = this.selector;
    if (keys === 'all') return true;
    const covers = (pattern: string): boolean =>
      pattern === wanted || (PREFIX_PATTERN.test(pattern) && wanted.startsWith(pattern.slice(0, -1)));
    return keys.some(({ pattern, mode }) => mode.includes(neededMode) && covers(pattern));
  }

  /** As in Redis, a subscription to a pattern needs a rule with exactly that pattern. */
  allowsChannel(isPattern: boolean, buffer: Uint8Array, offset: number, length: number): boolean {
    const { channels } = this.selector;
    if (channels === 'all') return true;
    if (!isPattern) return this.channelGlobs.some((glob) => globMatch(glob, buffer, offset, length));
    return channels.some((pattern) => pattern.length === length && pattern === latin1Text(buffer, offset, length));
  }

  private leavesOwnStore(command: CommandRow): boolean {
    // Commands with keys are the hot path, and none of them covers the server.
    return this.user.ownStore !== undefined && command.keys.first === 0 && coversWholeServer(command);
  }

  private administersStore(command: CommandRow, request: Request, store: string): boolean {
    if (command.route !== 'gateway') return command.ignoresEntries !== true;
    const uses = command.uses?.(request, store, this.user.ownStore) ?? [];
    return uses.some(({ kind }) => kind === 'store' || kind === 'entries' || kind === 'all-stores');
  }

  private denialOfUse(use: Use, request: Request, selected: string | undefined): Denial | undefined {
    switch (use.kind) {
      case 'store':
        return this.allowsStore(use.name) ? undefined : storeDenial(use.name);
      case 'entries':
        return this.allowsEntries(use.name, use.name === selected) ? undefined : storeDenial(use.name);
      case 'all-stores':
        return allowsAllStores(this.selector) ? undefined : ALL_STORES_DENIAL;
      case 'command': {
        const command = this.table.byName(use.name);
        if (command && this.commands.allows(command, request)) return undefined;
        return { reason: 'command', object: use.shown ?? use.name };
      }
      case 'key':
        if (this.allowsKey(use.mode, latin1Bytes(use.name), 0, use.name.length)) return undefined;
        return { reason: 'key', object: use.name };
      case 'keys':
        if (this.allowsAllKeysOf(use.pattern, use.mode)) return undefined;
        return { reason: 'key', object: use.pattern, isPattern: true };
      case 'channels':
      case 'channel-patterns': {
        const { buffer, offsets, lengths } = request;
        for (let index = 1; index < use.end; index++) {
          if (this.allowsChannel(use.kind === 'channel-patterns', buffer, offsets[index], lengths[index])) continue;
          return { reason: 'channel', object: argumentText(request, index) };
        }
        return undefined;
      }
    }
  }

  private denialOfKeys(command: CommandRow, request: Request): Denial | undefined {
    const count = keyIndexes(command, request, INDEXES);
    const indexes = count > INDEXES.length ? new Int32Array(count) : INDEXES;
    if (indexes !== INDEXES) keyIndexes(command, request, indexes);
    const ofRequest = command.keyAccessOf?.(request);
    for (let nth = 0; nth < count; nth++) {
      const index = indexes[nth];
      const access = ofRequest ?? accessOfKey(command, nth, index);
      if (access.includes('not_key')) continue;
      if (this.allowsKey(modeOf(access), request.buffer, request.offsets[index], request.lengths[index])) continue;
      return { reason: 'key', object: argumentText(request, index), argument: index };
    }
    return undefined;
  }
}

function storeDenial(name: string): Denial {
  return { reason: 'store', object: name.slice(0, MAX_STORE_CHARS) };
}

/** False for a command that can also run without writing a key, such as EVAL, SORT or BITFIELD. */
function writesFirstKey(command: CommandRow, request: Request): boolean {
  if (!command.flags.includes('write') || !hasKeys(command)) return false;
  return modeOf(command.keyAccessOf?.(request) ?? command.keyAccess[0]).includes('W');
}

function modeOf(access: readonly KeyAccess[]): NeededMode {
  const writes = access.includes('update') || access.includes('insert') || access.includes('delete');
  if (access.includes('access')) return writes ? 'RW' : 'R';
  return writes ? 'W' : '';
}
