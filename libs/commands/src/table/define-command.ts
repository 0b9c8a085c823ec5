/**
 * Builds command rows. Each function fills in the defaults and throws if the row is incomplete or contradicts itself, so
 * such a row fails when its module loads.
 */
import { assert } from '#libs/foundation/kernel';
import type { ServiceName } from '../context/gateway-services.js';
import { hasKeys } from './command-keys.js';
import { BY_KEYS, WHOLE_CONNECTION } from './command-order.js';
import { type CommandFlag, type CommandRow, NO_KEYS, type Notifications, ONE_KEY } from './command-row.js';
import type { ContainerCommand, GatewayCommand, StorageCommand } from './command.js';

type DefaultedFields = 'order' | 'keys' | 'keyAccess' | 'arguments' | 'categories' | 'tips';
type Row<C extends CommandRow> = Omit<C, DefaultedFields | 'route'> & Partial<Pick<C, DefaultedFields>>;

/** A row with the `write` flag compiles only if it states its notifications. */
type StatedNotifications =
  | { readonly flags: readonly Exclude<CommandFlag, 'write'>[] }
  | { readonly notifications: Notifications };

/** The fields of a row in a fixed order. Rows that start from them share one shape, which keeps reading them fast in V8. */
const FIELDS: object = {
  id: undefined,
  name: undefined,
  route: undefined,
  order: undefined,
  arity: undefined,
  flags: undefined,
  keys: undefined,
  blocking: undefined,
  listsKeys: undefined,
  ignoresEntries: undefined,
  keyAccess: undefined,
  keyAccessOf: undefined,
  uses: undefined,
  databases: undefined,
  merge: undefined,
  notifications: undefined,
  overwritesValue: undefined,
  ignoresValue: undefined,
  countsElements: undefined,
  crossesDatabases: undefined,
  readsOtherKeys: undefined,
  followsUp: undefined,
  readsSlot: undefined,
  needsStandalone: undefined,
  needsPrimary: undefined,
  dependsOnlyOnValue: undefined,
  showsAuthors: undefined,
  failsFast: undefined,
  includesReplicaNodes: undefined,
  absentReply: undefined,
  allowedWhileSubscribed: undefined,
  crossPartition: undefined,
  gatewayVariant: undefined,
  group: undefined,
  since: undefined,
  summary: undefined,
  complexity: undefined,
  differences: undefined,
  arguments: undefined,
  categories: undefined,
  tips: undefined,
  deprecated: undefined,
} satisfies Record<Exclude<keyof StorageCommand, 'execute'>, undefined>;

const DEFAULTS = {
  ...FIELDS,
  order: WHOLE_CONNECTION,
  keys: NO_KEYS,
  keyAccess: [],
  arguments: [],
  categories: [],
  tips: [],
} as const;

/** Defines a command that runs on storage nodes. */
export function defineStorageCommand(
  row: Row<StorageCommand> & Pick<StorageCommand, 'route'> & StatedNotifications,
): StorageCommand {
  const order = row.route === 'key' || row.route === 'split' ? BY_KEYS : WHOLE_CONNECTION;
  const command: StorageCommand = { ...DEFAULTS, order, ...row };
  assertRow(command);
  assertRoute(command);
  assertWrites(command);
  return command;
}

/** Defines a command that runs on the gateway, and uses the services `Needs`. */
export function defineGatewayCommand<Needs extends ServiceName = never>(
  row: Row<GatewayCommand<Needs>>,
): GatewayCommand {
  const command: GatewayCommand = { ...DEFAULTS, ...row, route: 'gateway' };
  assertRow(command);
  return command;
}

/** Defines a command that only has subcommands, such as CLIENT. */
export function defineContainerCommand(row: Omit<Row<ContainerCommand>, 'container' | 'arity'>): ContainerCommand {
  const command: ContainerCommand = { ...DEFAULTS, ...row, arity: -2, route: 'gateway', container: true };
  assertRow(command);
  return command;
}

function assertRow(command: CommandRow): void {
  const { name, keys, keyAccess, flags } = command;
  assert(/^[a-z._-]+(\|[a-z-]+)?$/.test(name), `${name}: the name must be in lower case`);
  assert(
    Number.isInteger(command.id) && command.id > 0 && command.id < 0xfff,
    `${name}: the id must be from 1 to 4094`,
  );
  assert(hasKeys(command) === keyAccess.length > 0, `${name}: keys and keyAccess must be given together`);
  if (keys.numkeysIndex === 0) return;
  assert(flags.includes('movablekeys'), `${name}: a numkeys command needs the movablekeys flag`);
  assert(keys.last >= 0 && keys.last < keys.numkeysIndex, `${name}: fixed keys must come before numkeys`);
  assert(
    keys.first > 0 ? keyAccess.length > 1 : keyAccess.length === 1,
    `${name}: the keys after numkeys need one keyAccess entry of their own`,
  );
  assert(command.absentReply === undefined, `${name}: a numkeys command cannot have an absentReply`);
}

function assertRoute(command: StorageCommand): void {
  const { name, route, keys } = command;
  const merges = route === 'split' || route === 'all';
  assert(merges === (command.merge !== undefined), `${name}: the split and all routes, and no others, need a merge`);
  assert(
    command.dependsOnlyOnValue === undefined || (keys === ONE_KEY && command.flags.includes('readonly')),
    `${name}: only a read of one key can depend only on its value`,
  );
  assert(route !== 'key' || hasKeys(command), `${name}: the key route needs keys`);
  // The gateway rebuilds each node's share from the name and the keys with their values, and drops anything else.
  assert(route !== 'split' || (keys.first === 1 && keys.last === -1), `${name}: the split route takes only keys`);
}

function assertWrites({ name, flags, notifications, overwritesValue }: StorageCommand): void {
  const isWrite = flags.includes('write');
  assert(isWrite === (notifications !== undefined), `${name}: write commands, and no others, must state notifications`);
  assert(
    notifications !== 'implied' || !flags.includes('denyoom'),
    `${name}: a denyoom command stores values, so it must name its notification`,
  );
  assert(isWrite || overwritesValue === undefined, `${name}: only a write command can overwrite a value`);
}
