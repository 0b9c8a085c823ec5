import { type ClusterChange, DATABASES_PATH, DEFAULT_STORE_NAME, evictsMore } from '#libs/control/cluster';
import { latin1Text, utf8Text } from '#libs/foundation/kernel';
import { REQUIREPASS, requirepassChange } from '../acl/requirepass.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { fail, failWith } from '../context/replies.js';
import { argumentBytes, argumentText, MAX_TEXT_BYTES, quotedText } from '../arguments/request.js';

const EVICTION_WARNING = `CONFIG SET lets the store "${DEFAULT_STORE_NAME}" evict more keys when it is full, including jobs and locks`;

/**
 * CONFIG SET name value…: applies all changes or none. Replies once the cluster has the change and this gateway has
 * applied it.
 */
export const configSet = defineGatewayCommand({
  id: 132,
  name: 'config|set',
  arity: -4,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '2.0.0',
  summary: 'Changes settings at run time, for every node.',
  complexity: 'O(N) where N is the number of given settings.',
  arguments: [
    {
      name: 'parameter_value',
      type: 'block',
      multiple: true,
      arguments: [
        { name: 'parameter', type: 'string' },
        { name: 'value', type: 'string' },
      ],
    },
  ],
  run,
});

function run(context: GatewayContext<'neededDatabases'>): void {
  const { reply, request, services, settings } = context;
  if (request.count % 2 !== 0) return void fail(context, 'SYNTAX');
  const wanted = new Map<string, string>();
  let password: ClusterChange | undefined;
  for (let i = 2; i < request.count; i += 2) {
    const name = argumentText(request, i).toLowerCase();
    if (name === REQUIREPASS) {
      if (password !== undefined) return void failWith(context, failure(name, 'duplicate parameter'));
      const text = latin1Text(request.buffer, request.offsets[i + 1], Math.min(request.lengths[i + 1], MAX_TEXT_BYTES));
      const change = requirepassChange(context, text);
      if ('fault' in change) return void failWith(context, failure(name, change.fault));
      password = change;
      continue;
    }
    if (!settings.has(name)) {
      return void failWith(
        context,
        `ERR Unknown option or number of arguments for CONFIG SET - '${quotedText(request, i)}'`,
      );
    }
    if (wanted.has(name)) return void failWith(context, failure(name, 'duplicate parameter'));
    wanted.set(name, utf8Text(argumentBytes(request, i + 1)));
  }
  const plan = settings.plan(wanted);
  if (!plan.ok) return void failWith(context, failure(plan.name, plan.reason));
  const changes = password === undefined ? plan.changes : [...plan.changes, password];
  if (changes.length === 0) return reply.ok();
  const change = changes.find((each) => each.type === 'ChangeSetting' && each.path === DATABASES_PATH);
  const databases = change?.type === 'ChangeSetting' ? Number(change.value) : Infinity;
  const store = context.stores().find(({ name }) => name === DEFAULT_STORE_NAME);
  const risksKeys = store && changes.some((each) => each.type === 'AlterStore' && evictsMore(store, each.changes));
  context.proceed('server', function* ({ caller }) {
    const needed = databases < settings.databases() ? yield* services.neededDatabases() : 0;
    if (needed > databases)
      return (later) =>
        later.error(failure('databases', `database ${needed - 1} of a store has keys; remove them first`));
    const outcome = yield* caller.change(...changes);
    if (outcome.ok && risksKeys) caller.warn(EVICTION_WARNING);
    return (later) => {
      if (outcome.ok) later.ok();
      else later.error(refusal(outcome.code, outcome.reason));
    };
  });
}

/** An unreachable coordinator is not a client error. */
function refusal(code: string, reason: string): string {
  if (code === 'unavailable' || code === 'no-quorum') return `CLUSTERDOWN ${reason}`;
  return code === 'timeout' ? `TIMEOUT ${reason}` : failure(undefined, reason);
}

function failure(name: string | undefined, reason: string): string {
  const argument = name === undefined ? '' : ` (possibly related to argument '${name}')`;
  return `ERR CONFIG SET failed${argument} - ${reason}`;
}
