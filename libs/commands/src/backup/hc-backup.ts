/** HC.BACKUP: the commands with which `hypercache backup` and `hypercache export` take a cut, keep it and end it. */
import { LAST_BACKUP_PATH } from '#libs/control/cluster';
import { argumentText, quotedText, type Request } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { accepted, OK } from '../context/procedure.js';
import { changeCluster } from '../store/change-reply.js';
import type { GatewayCommand } from '../table/command.js';
import { knowsStores } from '../store/known-store.js';
import { defineContainerCommand, defineGatewayCommand } from '../table/define-command.js';
import { defineHelpCommand } from '../table/define-help-command.js';
import type { Use } from '../table/request-uses.js';

const COMMON = { group: 'hypercache', since: 'hypercache' } as const;
const FLAGS = ['admin', 'noscript', 'no_multi'] as const;

export const hcBackup = defineContainerCommand({
  ...COMMON,
  id: 1182,
  name: 'hc.backup',
  flags: [],
  summary: 'A container for the commands that backups use.',
  complexity: 'Depends on the subcommand.',
});

export const hcBackupBegin = defineGatewayCommand({
  ...COMMON,
  id: 1183,
  name: 'hc.backup|begin',
  arity: -2,
  flags: FLAGS,
  summary:
    'Takes a cut of the given stores, or of all. Returns its id, the number of partitions, and the longest time in ' +
    'microseconds for which it may have paused a client.',
  complexity: 'O(N) where N is the number of partitions, stores and unfinished transactions.',
  arguments: [{ name: 'store', type: 'string', optional: true, multiple: true }],
  tips: ['nondeterministic_output'],
  uses: storesOfCut,
  run: withTable(begin),
});

export const hcBackupRenew = defineStep(1184, 'renew', 'Extends the lease of a cut.');
export const hcBackupEnd = defineStep(1185, 'end', 'Ends a cut and frees its memory.');

export const hcBackupRecord = defineGatewayCommand({
  ...COMMON,
  id: 1186,
  name: 'hc.backup|record',
  arity: 2,
  flags: FLAGS,
  summary: 'Records that a backup has been completed now, for the metric of its age.',
  complexity: 'O(1)',
  run: withTable((context) => {
    const value = String(Math.floor(context.nowMs));
    changeCluster(context, [{ type: 'ChangeSetting', path: LAST_BACKUP_PATH, value }]);
  }),
});

export const hcBackupHelp = defineHelpCommand({ ...COMMON, id: 1187, container: 'hc.backup' }, [
  'BEGIN [<store> ...]',
  '    Take a cut: keep the current state of the stores for HC.CUTREAD.',
  'RENEW <id>',
  '    Extend the lease of a cut.',
  'END <id>',
  '    End a cut and free its memory.',
  'RECORD',
  '    Record that a backup has been completed now.',
  'POSITION <store>',
  '    Return the id that separates the changes so far from later ones.',
  'CHANGES <store> <after>',
  '    Return the changes after an id, for hypercache export --follow.',
  'FIX <store> <id> [<partition>/<database>/<hexadecimal key> ...]',
  '    Take a cut without a pause, and return the position of each partition.',
  'CUTOVER <store> [<record>]',
  "    Return or set the record of an import's cutover.",
  'LOGS <store> <id>',
  '    Return the log position of each partition at a cut.',
  'ARCHIVE [<restorable-ms> <interval-ms> [PAUSE] [TO <destination> <failures> <losses>] | OFF [<destination>]]',
  '    Return, set or remove the reports of hypercache backup --follow.',
]);

function storesOfCut(request: Request): Use[] {
  if (request.count <= 2) return [{ kind: 'all-stores' }];
  return Array.from({ length: request.count - 2 }, (_, i) => ({ kind: 'entries', name: argumentText(request, i + 2) }));
}

function begin(context: GatewayContext<'takeCut'>): void {
  const { request, cluster } = context;
  const stores = context.stores();
  const storeIds: number[] = [];
  for (let i = 2; i < request.count; i++) {
    const store = stores.find(({ name }) => name === argumentText(request, i));
    if (store === undefined) return context.reply.error(`ERR no such store '${quotedText(request, i)}'`);
    storeIds.push(store.id);
  }
  context.proceed('server', function* ({ caller }) {
    const { id, pauseMs } = yield* context.services.takeCut(caller, storeIds);
    return (reply) => {
      reply.arrayHeader(3);
      reply.bulkText(id);
      reply.integer(cluster.partitionCount);
      reply.integer(Math.ceil(pauseMs * 1_000));
    };
  });
}

function defineStep(id: number, step: 'renew' | 'end', summary: string): GatewayCommand {
  return defineGatewayCommand({
    ...COMMON,
    id,
    name: `hc.backup|${step}`,
    arity: 3,
    flags: FLAGS,
    summary,
    complexity: 'O(N) where N is the number of partitions.',
    arguments: [{ name: 'id', type: 'string' }],
    run: withTable((context) =>
      context.proceed('server', function* ({ caller }) {
        accepted(yield* caller.ask(['CONSISTENCY', 'ONE', 'HC.CUT', step, argumentText(caller.request, 2)]));
        return OK;
      }),
    ),
  });
}

function withTable<Context extends GatewayContext>(run: (context: Context) => void): (context: Context) => void {
  return (context) => {
    if (knowsStores(context)) run(context);
  };
}
