/**
 * The scripts and functions that a gateway knows. Scripts are in a cache that the gateways share on demand. Function
 * libraries are in the cluster table. See docs/internals/scripts.md.
 */
import { changeErrorText, type RegistryChange, type ScriptRegistry } from '#libs/commands';
import {
  CLUSTER_LIMITS,
  type ClusterTable,
  isUsed,
  levelError,
  librariesBytes,
  type TableLibrary,
} from '#libs/control/cluster';
import { errorText, latin1Bytes, latin1Text, parseScriptShebang, sha1Hex } from '#libs/foundation/kernel';
import type { ScriptKind } from '#libs/foundation/ports';
import { flagBits } from '#libs/hosts/script-host';
import type { ChangeCluster } from '../context/gateway-base.js';
import { areConfined } from './confined-calls.js';
import { type CachedScript, ScriptCache, SHA_CHARS, UNCONFINED } from './script-cache.js';
import { ScriptExchange } from './script-exchange.js';
import { ScriptKiller, type ScriptKillerParts } from './script-killer.js';
import { TableConfirmations } from './table-confirmations.js';

/** Libraries may take this share of a bus message, because the table that holds them is one message. */
const LIBRARY_SHARE_OF_MESSAGE = 1 / 4;
/** The runtime bounds the top level of one library. This bounds all libraries of a FUNCTION RESTORE together. */
const MAX_COMPILE_MS = 1_000;
const TOO_SLOW = `ERR the libraries took more than ${MAX_COMPILE_MS} ms to load; nothing was changed`;
const NO_RUNTIME = 'ERR this gateway has no script runtime';
const TOO_LARGE = 'ERR the script is larger than scripts.max_cached_bytes';

export interface GatewayScriptsParts extends ScriptKillerParts {
  refusal(): string | undefined;
  readonly change: ChangeCluster;
}

export class GatewayScripts implements ScriptRegistry {
  readonly cache: ScriptCache;
  readonly exchange: ScriptExchange;
  readonly confirmations: TableConfirmations;
  private readonly killer: ScriptKiller;
  private table: ClusterTable | undefined;
  /** By name in lower case. Built at the first use after the libraries have changed. */
  private functions: ReadonlyMap<string, CachedScript> | undefined;

  constructor(private readonly parts: GatewayScriptsParts) {
    const { options, queries } = parts;
    this.cache = new ScriptCache(options.scripts);
    this.exchange = new ScriptExchange({
      queries,
      cache: this.cache,
      generation: () => this.table?.scriptGeneration ?? 0,
      accept: (source, isLoaded, sender) => void this.remember(source, isLoaded, sender),
      knowSenders: () => this.knowsSenders,
    });
    this.killer = new ScriptKiller(parts);
    this.confirmations = new TableConfirmations(parts);
  }

  get refusal(): string | undefined {
    return this.parts.refusal();
  }

  get libraries(): readonly TableLibrary[] {
    return this.table?.libraries ?? [];
  }

  /** Whether a script that is not in the cache may be at another gateway. */
  get hasPeers(): boolean {
    return this.parts.queries.hasOthers;
  }

  /** The error for a user with database rules, while a storage node might run its script without them. */
  get databaseRulesError(): string | undefined {
    return levelError('a script of a user with rules for databases', 'databaseRules', this.table?.featureLevel ?? 0);
  }

  /** Whether all gateways record who has sent a script. */
  get knowsSenders(): boolean {
    return isUsed('scriptSenders', this.table?.featureLevel ?? 0);
  }

  onTable(table: ClusterTable): void {
    const before = this.table;
    this.table = table;
    if (table.scriptGeneration !== before?.scriptGeneration) this.cache.clear();
    if (table.libraries !== before?.libraries) this.functions = undefined;
  }

  /**
   * Compiles a script unless it is cached, and caches it if it fits. Keeps `source`. Returns the text of an error.
   * `sender` is omitted for a script that was fetched from another gateway.
   */
  remember(source: Uint8Array, isLoaded: boolean, sender?: number): CachedScript | string {
    const sha = sha1Hex(source);
    const script = this.cache.get(sha) ?? this.compile(sha, source);
    if (typeof script !== 'string') this.cache.add(script, isLoaded);
    if (sender !== undefined) this.cache.addSender(sha, sender);
    return script;
  }

  /** Whether work that needs the Lua runtime has to go through {@link whenReady}. */
  get isBusy(): boolean {
    return this.parts.lua.isSpent;
  }

  /** Calls `run` once the gateway has time for Lua, in order of arrival, or `onRefused` if too many runs are waiting. */
  whenReady(run: () => void, onRefused: (error: string) => void): void {
    const { lua } = this.parts;
    if (lua.isFull) onRefused(errorText('BUSY'));
    else lua.schedule(run);
  }

  load(source: Uint8Array, ownStore: string | undefined, done: (loaded: CachedScript | string) => void): void {
    if (!this.cache.admits(source.length)) return done(TOO_LARGE);
    const storeId = this.idOf(ownStore);
    this.whenReady(() => {
      const script = this.remember(source, true, ownStore === undefined ? UNCONFINED : storeId);
      if (typeof script !== 'string' && this.hasPeers) this.exchange.offer(source, storeId);
      done(script);
    }, done);
  }

  exist(shas: readonly string[], done: (found: readonly boolean[]) => void): void {
    const isCached = shas.map((sha) => this.cache.get(sha) !== undefined);
    const missing = shas.filter((sha, i) => !isCached[i] && sha.length === SHA_CHARS);
    this.exchange.findHeld(missing, (held) => done(shas.map((sha, i) => isCached[i] || held.has(sha))));
  }

  mayCall(sha: string, ownStore: string | undefined, done: (isAllowed: boolean) => void): void {
    if (ownStore === undefined || !this.knowsSenders) return done(true);
    this.exchange.findSender(sha, [this.idOf(ownStore) ?? UNCONFINED, UNCONFINED], (sender) => {
      if (sender !== undefined) this.cache.addSender(sha, sender);
      done(sender !== undefined);
    });
  }

  sourceOf(sha: string, ownStore: string | undefined, done: (source: Uint8Array | undefined) => void): void {
    if (ownStore !== undefined) {
      const storeId = this.idOf(ownStore);
      if (storeId === undefined) return done(undefined);
      return this.exchange.findSender(sha, [storeId], (sender) =>
        sender === undefined ? done(undefined) : this.sourceOf(sha, undefined, done),
      );
    }
    const finish = (): void => done(this.cache.get(sha)?.source);
    if (this.hasPeers && this.cache.get(sha) === undefined) this.exchange.fetch(sha, finish);
    else finish();
  }

  kill(kind: ScriptKind, done: (isKilled: boolean) => void): void {
    this.killer.kill(kind, done);
  }

  /** Finds a function by name, ignoring case. The result has the code of its library. */
  findFunction(name: string): CachedScript | undefined {
    this.functions ??= functionsOf(this.libraries);
    return this.functions.get(name.toLowerCase());
  }

  compileLibraries(sources: readonly Uint8Array[], done: (libraries: readonly TableLibrary[] | string) => void): void {
    const { clock } = this.parts.ports;
    const libraries: TableLibrary[] = [];
    let spentMs = 0;
    const proceed = (): void => {
      while (libraries.length < sources.length) {
        if (spentMs > MAX_COMPILE_MS) return done(TOO_SLOW);
        if (this.isBusy) return this.whenReady(proceed, done);
        const beganMs = clock.monotonicMs();
        const library = this.compileLibrary(sources[libraries.length]);
        if (typeof library === 'string') return done(library);
        libraries.push(library);
        spentMs += clock.monotonicMs() - beganMs;
      }
      done(libraries);
    };
    proceed();
  }

  change(change: RegistryChange, done: (error: string | undefined) => void): void {
    const { maxLibrariesBytes: maxBytes } = this;
    const isLoad = change.type === 'LoadLibraries';
    if (isLoad && librariesBytes(change.libraries) > maxBytes) return done(this.librariesTooLarge);
    this.parts.change([isLoad ? { ...change, maxBytes } : change], (outcome) => {
      if (!outcome.ok) return done(changeErrorText(outcome));
      this.confirmations.wait(outcome.tableVersion, (unconfirmed) => {
        const names = unconfirmed.join(', ');
        done(
          names === '' ? undefined : `TIMEOUT the change was made, but these gateways have not confirmed it: ${names}`,
        );
        this.parts.turn.open();
      });
    });
  }

  get maxLibrariesBytes(): number {
    const shareBytes = Math.floor(this.parts.ports.control.maxPayloadBytes * LIBRARY_SHARE_OF_MESSAGE);
    return Math.min(shareBytes, CLUSTER_LIMITS.maxLibrariesBytes);
  }

  private idOf(store: string | undefined): number | undefined {
    return this.table?.stores.find(({ name }) => name === store)?.id;
  }

  private get librariesTooLarge(): string {
    return `ERR All libraries together can have at most ${this.maxLibrariesBytes} bytes`;
  }

  private compileLibrary(source: Uint8Array): TableLibrary | string {
    const runtime = this.parts.ports.scripts;
    if (runtime === undefined) return NO_RUNTIME;
    if (source.length > this.maxLibrariesBytes) return this.librariesTooLarge;
    const library = this.parts.lua.measure(() => runtime.loadLibrary({ sha: sha1Hex(source), source }));
    if (typeof library === 'string') return library;
    return { name: library.name, functions: library.functions, code: latin1Text(source, 0, source.length) };
  }

  private compile(sha: string, source: Uint8Array): CachedScript | string {
    const runtime = this.parts.ports.scripts;
    if (runtime === undefined) return NO_RUNTIME;
    const shebang = parseScriptShebang(source);
    if (typeof shebang === 'string') return shebang;
    const { flags } = shebang;
    const declaresWrites = flags !== undefined && !flags.includes('no-writes');
    const { lua, commands, options } = this.parts;
    const error = lua.measure(() => runtime.check({ sha, source }));
    if (error !== undefined) return error;
    const isConfined =
      options.mode !== 'standalone' && lua.measure(() => areConfined(commands, runtime.callsOf({ sha, source })));
    return { sha, source, flagBits: flagBits(flags ?? []), declaresWrites, isConfined };
  }
}

function functionsOf(libraries: readonly TableLibrary[]): ReadonlyMap<string, CachedScript> {
  const byName = new Map<string, CachedScript>();
  for (const { code, functions } of libraries) {
    const source = latin1Bytes(code);
    const sha = sha1Hex(source);
    for (const { name, flags } of functions) {
      const declaresWrites = !flags.includes('no-writes');
      byName.set(name.toLowerCase(), { sha, source, flagBits: flagBits(flags), declaresWrites });
    }
  }
  return byName;
}
