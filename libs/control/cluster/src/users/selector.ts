/**
 * A selector is one set of ACL rules: commands, keys, channels, stores and databases. Rules are text with one character
 * per byte. Command rules stay in the order in which they were given, so that coordinators need no command table and a
 * category also covers the commands of later releases.
 */

/** The access that a key pattern allows: reading, writing or both. */
export type KeyMode = 'R' | 'W' | 'RW';

export interface KeyPattern {
  readonly pattern: string;
  readonly mode: KeyMode;
}

export interface Selector {
  /** Starts with `+@all` or `-@all`. A later rule overrides an earlier one. */
  readonly commands: readonly string[];
  readonly keys: readonly KeyPattern[] | 'all';
  readonly channels: readonly string[] | 'all';
  readonly stores: readonly string[] | 'all';
  /** In ascending order. They apply in every store. Omitted if all are allowed. */
  readonly databases?: readonly number[];
}

/** Allows no command, key or channel. Without a store rule, it does not limit stores. */
export const EMPTY_SELECTOR: Selector = { commands: ['-@all'], keys: [], channels: [], stores: 'all' };

const STORE_PREFIX = 'store=';
const DATABASE_LIST = /^db=[+-]?\d+(?:,[+-]?\d+)*$/i;
/** As in Valkey, a rule may name a database that does not exist. */
const MAX_DATABASE_ID = 2 ** 31 - 1;
const KEY_RULE = /^(?:%([RWrw]+))?~([^]*)$/;
const COMMAND_RULE = /^[+-][\x21-\x7e]+$/;
/** White space as C's `isspace` defines it, and the zero byte. */
const SEPARATOR = /[ \t\n\v\f\r\0]/;

/** The rules that replace one part of a selector. */
const REPLACEMENTS: ReadonlyMap<string, Partial<Selector>> = new Map<string, Partial<Selector>>([
  ['allcommands', { commands: ['+@all'] }],
  ['+@all', { commands: ['+@all'] }],
  ['nocommands', { commands: ['-@all'] }],
  ['-@all', { commands: ['-@all'] }],
  ['allkeys', { keys: 'all' }],
  ['~*', { keys: 'all' }],
  ['resetkeys', { keys: [] }],
  ['allchannels', { channels: 'all' }],
  ['&*', { channels: 'all' }],
  ['resetchannels', { channels: [] }],
  ['allstores', { stores: 'all' }],
  [`${STORE_PREFIX}*`, { stores: ['*'] }],
  ['resetstores', { stores: [] }],
  ['resetdbs', { databases: [] }],
]);

/**
 * Applies one rule. Returns undefined if the text is not a selector rule. A key or channel pattern after `allkeys` or
 * `allchannels` changes nothing, and the same object is returned.
 */
export function withSelectorRule(selector: Selector, rule: string): Selector | undefined {
  if (SEPARATOR.test(rule)) return undefined;
  const lowerCase = rule.toLowerCase();
  const replacement = REPLACEMENTS.get(lowerCase);
  if (replacement !== undefined) return { ...selector, ...replacement };
  if (lowerCase === 'alldbs') {
    const { databases: _, ...inAllDatabases } = selector;
    return inAllDatabases;
  }
  if (isDatabaseList(rule)) {
    const databases = [...new Set(rule.slice('db='.length).split(',').map(Number))].toSorted((a, b) => a - b);
    return databases.every((id) => id >= 0 && id <= MAX_DATABASE_ID) ? { ...selector, databases } : undefined;
  }
  if (COMMAND_RULE.test(rule)) return { ...selector, commands: withCommandRule(selector.commands, lowerCase) };
  if (rule.startsWith('&')) {
    const { channels } = selector;
    return channels === 'all' ? selector : { ...selector, channels: withItem(channels, rule.slice(1)) };
  }
  if (lowerCase.startsWith(STORE_PREFIX) && rule.length > STORE_PREFIX.length) {
    // A selector starts with all stores, so its first store rule narrows it.
    const stores = selector.stores === 'all' || allowsAllStores(selector) ? [] : selector.stores;
    return { ...selector, stores: withItem(stores, rule.slice(STORE_PREFIX.length)) };
  }
  const match = KEY_RULE.exec(rule);
  if (match === null) return undefined;
  const [, letters = 'RW', pattern] = match;
  const { keys } = selector;
  return keys === 'all' ? selector : { ...selector, keys: withKeyPattern(keys, pattern, letters) };
}

/** Whether the rule has the syntax of `db=1,2`. Its numbers may be out of range. */
export function isDatabaseList(rule: string): boolean {
  return DATABASE_LIST.test(rule);
}

function withItem(items: readonly string[], item: string): readonly string[] {
  return items.includes(item) ? items : [...items, item];
}

/** Drops the earlier rules that the new rule overrides completely: those for the same name and for its subcommands. */
function withCommandRule(rules: readonly string[], rule: string): readonly string[] {
  const name = rule.slice(1);
  return [...rules.filter((each) => each.slice(1) !== name && !each.startsWith(`${name}|`, 1)), rule];
}

function withKeyPattern(keys: readonly KeyPattern[], pattern: string, letters: string): readonly KeyPattern[] {
  const known = keys.find((each) => each.pattern === pattern);
  const all = letters.toUpperCase() + (known?.mode ?? '');
  const oneWay = all.includes('R') ? 'R' : 'W';
  const added: KeyPattern = { pattern, mode: all.includes('R') && all.includes('W') ? 'RW' : oneWay };
  return known === undefined ? [...keys, added] : keys.map((each) => (each === known ? added : each));
}

export function keyRules({ keys }: Selector): readonly string[] {
  if (keys === 'all') return ['~*'];
  // `~*` would be read back as `allkeys`, which no other pattern may follow.
  return keys.map(({ pattern, mode }) => (mode === 'RW' && pattern !== '*' ? `~${pattern}` : `%${mode}~${pattern}`));
}

export function channelRules({ channels }: Selector): readonly string[] {
  return channels === 'all' ? ['&*'] : channels.map((pattern) => `&${pattern}`);
}

export function storeRules({ stores }: Selector): readonly string[] {
  return stores === 'all' ? [] : stores.map((pattern) => STORE_PREFIX + pattern);
}

export function databaseRules({ databases }: Selector): readonly string[] {
  if (databases === undefined) return [];
  return [databases.length === 0 ? 'resetdbs' : `db=${databases.join()}`];
}

/** Returns the rules that build the selector from an empty one, in the order of ACL LIST. */
export function selectorRules(selector: Selector): readonly string[] {
  return [
    ...keyRules(selector),
    ...(selector.channels === 'all' ? [] : ['resetchannels']),
    ...channelRules(selector),
    ...(selector.stores === 'all' ? [] : ['resetstores']),
    ...storeRules(selector),
    ...databaseRules(selector),
    ...selector.commands,
  ];
}

export function allowsEverything(selector: Selector): boolean {
  const { commands, keys, channels, databases } = selector;
  const hasAllData = keys === 'all' && databases === undefined && allowsAllStores(selector);
  return hasAllData && channels === 'all' && commands.every((rule) => rule.startsWith('+'));
}

export function allowsAllStores({ stores }: Selector): boolean {
  return stores === 'all' || stores.includes('*');
}
