/**
 * The command that each route is equivalent to. A request needs the rights for that command, in the store of its path.
 * A route that is not listed here is refused. Where a key, pattern or store is in the body, the command here lacks that
 * argument, and the controller checks the complete command once it has read the body.
 */
import { keyOfPath } from '../keys/key-request.js';
import type { RestRequest } from '../http/request-context.js';
import { API_PREFIX, type RestOptions } from '../rest-options.js';

export type Words = readonly (string | Uint8Array)[];
export type RouteCommand = (request: RestRequest, store: string) => Words;

const plain =
  (...words: string[]): RouteCommand =>
  () =>
    words;
const withStore =
  (...words: string[]): RouteCommand =>
  (_, store) => [...words, store];

/** A key that cannot be decoded is left out. The controller refuses the request anyway. */
function withKey(name: string, request: RestRequest): Words {
  const key = keyOfPath(request);
  return key === undefined ? [name] : [name, key];
}

export function feedCommand(store: string): Words {
  return ['XREAD', 'STREAMS', `__changes__:${store}`, '$'];
}

/** Every user may run HELLO, so a route with this command needs only a login. */
const ANY_USER = plain('HELLO');

/** The settings and a node's state describe all stores. CONFIG GET hides those from a confined user, who never has CONFIG SET. */
const READS_SETTINGS: RouteCommand = ({ caller }) => ['CONFIG', caller?.ownStore() === undefined ? 'GET' : 'SET'];

export const COMMAND_ROUTE = 'POST stores/:store/command';

export const ROUTE_COMMANDS: ReadonlyMap<string, RouteCommand> = new Map<string, RouteCommand>([
  ['GET session', ANY_USER],
  ['GET commands', ANY_USER],
  // The gateway checks the command in the body, as it does on a connection.
  [COMMAND_ROUTE, ANY_USER],
  ['GET stores', plain('STORE', 'LIST')],
  ['POST stores', plain('STORE', 'CREATE')],
  ['GET stores/:store', withStore('STORE', 'INFO')],
  // A confined user may have the right to only some options. The controller checks the others.
  ['PATCH stores/:store', (_, store) => ['STORE', 'ALTER', store, 'CHANGES', 'off']],
  ['DELETE stores/:store', withStore('STORE', 'DROP')],
  ['GET stores/:store/stats', withStore('HSTATS')],
  ['GET stores/:store/filter', withStore('HGET_FILTER')],
  ['PUT stores/:store/filter', withStore('HSET_FILTER')],
  ['GET stores/:store/changes', (_, store) => feedCommand(store)],
  ['GET stores/:store/keys/:key', (request) => withKey(request.query['at'] === undefined ? 'GET' : 'GETAT', request)],
  ['PUT stores/:store/keys/:key', (request) => withKey('SET', request)],
  ['DELETE stores/:store/keys/:key', (request) => withKey('DEL', request)],
  ['GET stores/:store/collections/:key', (request) => withKey('TYPE', request)],
  ['POST stores/:store/collections/:key', (request) => withKey('TYPE', request)],
  ['GET stores/:store/documents/:key', (request) => withKey('JSON.GET', request)],
  ['PUT stores/:store/documents/:key', (request) => withKey('JSON.SET', request)],
  ['PATCH stores/:store/documents/:key', (request) => withKey('JSON.MERGE', request)],
  ['DELETE stores/:store/documents/:key', (request) => withKey('JSON.DEL', request)],
  ['GET stores/:store/groups/:key', (request) => ['XINFO', ...withKey('GROUPS', request)]],
  ['GET stores/:store/indexes', plain('FT._LIST')],
  ['POST stores/:store/search', plain('FT.SEARCH')],
  ['GET stores/:store/scan', plain('SCAN', '0')],
  ['GET stores/:store/memory', plain('MEMORY', 'PREFIXES')],
  ['POST stores/:store/unlink', plain('UNLINK-MATCH')],
  ['GET stores/:store/metadata/:key', (request) => withKey('TYPE', request)],
  ['PUT stores/:store/ttl/:key', (request) => withKey('PEXPIRE', request)],
  ['DELETE stores/:store/ttl/:key', (request) => withKey('PERSIST', request)],
  ['GET stores/:store/history', plain('HISTORY-SCAN', '0')],
  ['GET stores/:store/history/:key', (request) => withKey('HISTORY', request)],
  ['POST stores/:store/restore', plain('RESTORE-TO')],
  ['POST stores/:store/forget', plain('HISTORY-FORGET')],
  ['POST stores/:store/undo', plain('UNDO')],
  ['POST stores/:store/batch/get', plain('GET')],
  ['POST stores/:store/batch/set', plain('SET')],
  ['POST stores/:store/batch/delete', plain('DEL')],
  ['POST stores/:store/batch/describe', plain('TYPE')],
  ['GET policies', plain('STORE', 'POLICIES')],
  ['GET config', READS_SETTINGS],
  ['PATCH config', plain('CONFIG', 'SET')],
  ['GET cluster', plain('CLUSTER', 'NODES')],
  ['GET cluster/leader', plain('CLUSTER', 'LEADER')],
  ['GET cluster/ring', plain('CLUSTER', 'RING')],
  ['GET cluster/partitions', plain('CLUSTER', 'RING')],
  ['POST cluster/partitions/:partition/failover', plain('CLUSTER', 'FAILOVER')],
  ['POST cluster/nodes/:node/failover', plain('CLUSTER', 'FAILOVER')],
  ['POST cluster/nodes/:node/drain', plain('CLUSTER', 'DRAIN')],
  ['DELETE cluster/nodes/:node/drain', plain('CLUSTER', 'DRAIN')],
  ['DELETE cluster/nodes/:node', plain('CLUSTER', 'FORGET')],
  // The state includes settings, and profiling is turned on by a setting.
  ['GET cluster/nodes/:node/state', READS_SETTINGS],
  ['POST cluster/nodes/:node/profile', plain('CONFIG', 'SET')],
  ['POST cluster/rebalance', plain('CLUSTER', 'REBALANCE')],
  ['DELETE cluster/rebalance', plain('CLUSTER', 'REBALANCE')],
  ['GET cluster/moves', plain('CLUSTER', 'MOVES')],
  [
    'POST cluster/repair',
    ({ query: { store } }) => ['CLUSTER', 'REPAIR', ...(typeof store === 'string' ? [store] : [])],
  ],
  ['GET cluster/repair', plain('CLUSTER', 'REPAIRS')],
  ['GET cluster/events', plain('CLUSTER', 'EVENTS')],
  ['GET cluster/advice', plain('STORE', 'ADVICE')],
  ['GET cluster/hotkeys', plain('HOTKEYS')],
  ['GET cluster/slowlog', plain('SLOWLOG', 'GET')],
  ['GET cluster/latency', plain('LATENCY', 'HISTOGRAM')],
  ['GET cluster/stats', plain('HSTATS')],
]);

/** Returns the name of a route's command if `rename-command` has turned it off. Many routes never send their command. */
export function turnedOffName(
  command: RouteCommand,
  request: RestRequest,
  { turnedOffCommands }: RestOptions,
): string | undefined {
  if (command === ANY_USER || !turnedOffCommands?.length) return undefined;
  const name = String(command(request, '')[0]);
  return turnedOffCommands.includes(name.toLowerCase()) ? name : undefined;
}

/** `path` is the pattern of the route, such as `/api/v1/stores/:store`. HEAD needs the same rights as GET. */
export function routeCommand(method: string, path: string): RouteCommand | undefined {
  return ROUTE_COMMANDS.get(`${method === 'HEAD' ? 'GET' : method} ${path.slice(API_PREFIX.length + 2)}`);
}
