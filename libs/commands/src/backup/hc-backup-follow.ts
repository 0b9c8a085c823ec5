/** The subcommands of HC.BACKUP with which `export --follow` and `backup --follow` read a store. See docs/internals/way-back.md. */
import { type ClusterChange, CUTOVER_PATH_PREFIX, type TableStore } from '#libs/control/cluster';
import { idText, parseId } from '#libs/data/change-feed';
import { bulkOf, listOf } from '#libs/protocol/rdb';
import type { ReplyWriter } from '#libs/protocol/resp';
import { argumentText, quotedText, type Request } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { accepted } from '../context/procedure.js';
import { writeData } from '../context/reply-data.js';
import type { FeedOutcome } from '../feed/feed-request.js';
import { replyNoChanges } from '../feed/reply-changes.js';
import { changeCluster } from '../store/change-reply.js';
import { knowsStores } from '../store/known-store.js';
import type { GatewayCommand } from '../table/command.js';
import { defineGatewayCommand } from '../table/define-command.js';
import { READS_ALL_KEYS, type Use } from '../table/request-uses.js';
import { FIRST_WANTED_KEY } from './wanted-keys.js';

/** The cutovers share the table's settings with CONFIG SET. */
const MAX_CUTOVERS = 32;
const MAX_PAGE_READ_MS = 500;
const STORE = { name: 'store', type: 'string' } as const;
const COMMON = {
  group: 'hypercache',
  since: 'hypercache',
  flags: ['admin', 'noscript', 'no_multi'],
  tips: ['nondeterministic_output'],
  uses: rightsOfExport,
} as const;

export const hcBackupPosition = defineGatewayCommand({
  ...COMMON,
  id: 1188,
  name: 'hc.backup|position',
  arity: 3,
  summary:
    "Returns a store's identity, an id after its changes so far, the number of partitions, and an id before all later changes.",
  complexity: 'O(N) where N is the number of storage nodes.',
  arguments: [STORE],
  run: withStore((context, store) => {
    const identity = identityOf(context, store);
    const { partitionCount } = context.cluster;
    const ranges = [{ store, after: undefined }];
    const asked = { ranges, count: 0, blockMs: undefined, replay: 'position' } as const;
    context.proceed('server', function* ({ caller }) {
      const outcome = yield* context.services.feeds.readFor(caller.session, asked);
      return (reply) => {
        if (!outcome.ok) return replyFailure(reply, outcome);
        writeData(reply, [identity, idText(outcome.parts[0].upTo), partitionCount, idText(outcome.parts[1].upTo)]);
      };
    });
  }),
});

export const hcBackupChanges = defineGatewayCommand({
  ...COMMON,
  id: 1189,
  name: 'hc.backup|changes',
  arity: 4,
  summary:
    "Returns a store's identity, the id up to which the reply is complete, and its next changes in a binary form.",
  complexity: 'O(N) where N is the size of the reply.',
  arguments: [STORE, { name: 'after', type: 'string' }],
  run: withStore((context, store) => {
    const identity = identityOf(context, store);
    const after = parseId(argumentText(context.request, 3));
    if (after === undefined) return context.reply.error('ERR invalid id of a change');
    const first = { ms: store.placement?.atMs ?? 0, sequence: 0 };
    if (after.ms < first.ms) return replyFailure(context.reply, { ok: false, reason: 'trimmed', first });
    const ranges = [{ store, after, maxReadMs: MAX_PAGE_READ_MS }];
    const asked = { ranges, count: Infinity, blockMs: undefined, replay: 'changes' } as const;
    context.proceed('server', function* ({ caller }) {
      const outcome = yield* context.services.feeds.readFor(caller.session, asked);
      return (reply) => {
        if (!outcome.ok) return replyFailure(reply, outcome);
        reply.arrayHeader(3);
        reply.bulkText(identity);
        reply.bulkText(idText(outcome.parts[0].upTo));
        reply.bulk(outcome.parts[0].changes);
      };
    });
  }),
});

export const hcBackupFix = defineGatewayCommand({
  ...COMMON,
  id: 1190,
  name: 'hc.backup|fix',
  arity: -4,
  summary:
    'Takes a cut of a store or of some of its keys, without a pause. Returns the log position of each partition.',
  complexity: 'O(N) where N is the number of partitions and keys.',
  arguments: [
    STORE,
    { name: 'id', type: 'string' },
    { name: 'wanted', type: 'string', optional: true, multiple: true },
  ],
  run: withStore((context, store) => {
    const { request } = context;
    const words = ['CONSISTENCY', 'ONE', 'HC.CUT', 'fix', argumentText(request, 3), String(store.id)];
    for (let index = FIRST_WANTED_KEY; index < request.count; index++) words.push(argumentText(request, index));
    replyPositions(context, words);
  }),
});

export const hcBackupLogs = defineGatewayCommand({
  ...COMMON,
  id: 1192,
  name: 'hc.backup|logs',
  arity: 4,
  summary: 'Returns the log position that each partition of a store had at a cut.',
  complexity: 'O(N) where N is the number of partitions.',
  arguments: [STORE, { name: 'id', type: 'string' }],
  run: withStore((context, store) => {
    const id = argumentText(context.request, 3);
    replyPositions(context, ['CONSISTENCY', 'ONE', 'HC.CUT', 'logs', id, String(store.id)]);
  }),
});

export const hcBackupCutover = defineGatewayCommand({
  ...COMMON,
  id: 1191,
  name: 'hc.backup|cutover',
  arity: -3,
  summary: "Returns or sets the record of the cutover of a store's last import. An empty record removes it.",
  complexity: 'O(1)',
  arguments: [STORE, { name: 'record', type: 'string', optional: true }],
  uses: rightsOfCutover,
  run: withStore(cutover),
});

function cutover(context: GatewayContext, store: TableStore): void {
  const { request, reply, cluster } = context;
  if (request.count > 4) return reply.error('ERR syntax error');
  const path = `${CUTOVER_PATH_PREFIX}${store.id}`;
  const records = cluster.tableSettings?.filter((each) => each.path.startsWith(CUTOVER_PATH_PREFIX)) ?? [];
  const known = records.find((each) => each.path === path);
  if (request.count === 3) return known === undefined ? reply.nullBulk() : reply.bulkText(known.value);
  const value = argumentText(request, 3);
  if (value === '') return changeCluster(context, [{ type: 'ResetSetting', path }]);
  const changes: ClusterChange[] = [{ type: 'ChangeSetting', path, value }];
  if (known === undefined && records.length >= MAX_CUTOVERS) {
    // A record starts with its time.
    const oldest = records.reduce((a, b) => (a.value <= b.value ? a : b));
    changes.unshift({ type: 'ResetSetting', path: oldest.path });
  }
  changeCluster(context, changes);
}

function rightsOfExport(request: Request): Use[] {
  const uses: Use[] = [{ kind: 'command', name: 'hc.cutread' }, READS_ALL_KEYS];
  return request.count > 2 ? [...uses, { kind: 'entries', name: argumentText(request, 2) }] : uses;
}

/** A false record would make an export skip changes. An export may remove one, which only forces a copy. */
function rightsOfCutover(request: Request): Use[] {
  const uses = rightsOfExport(request);
  const sets = request.count > 3 && argumentText(request, 3) !== '';
  return sets ? [...uses, { kind: 'keys', pattern: '*', mode: 'W' }] : uses;
}

/** Ids of changes mean nothing to a store with another identity. Changes name partitions, so it includes the placement. */
function identityOf({ cluster }: GatewayContext, { id, placement }: TableStore): string {
  return `${cluster.clusterId}/${id}${placement?.switches ? `#${placement.switches}` : ''}`;
}

function replyPositions(context: GatewayContext, words: readonly string[]): void {
  context.proceed('server', function* ({ caller }) {
    const positions = listOf(accepted(yield* caller.ask(words)));
    return (reply) => {
      reply.arrayHeader(positions.length);
      for (const position of positions) reply.bulk(bulkOf(position));
    };
  });
}

function replyFailure(reply: ReplyWriter, outcome: Extract<FeedOutcome, { ok: false }>): void {
  if (outcome.reason === 'stopping') reply.error('TRYAGAIN the gateway is stopping');
  else replyNoChanges(reply, outcome);
}

function withStore(run: (context: GatewayContext<'feeds'>, store: TableStore) => void): GatewayCommand<'feeds'>['run'] {
  return (context) => {
    const { request, reply } = context;
    if (!knowsStores(context)) return;
    const store = context.stores().find(({ name }) => name === argumentText(request, 2));
    if (store === undefined) reply.error(`ERR no such store '${quotedText(request, 2)}'`);
    else run(context, store);
  };
}
