/** REPLCONF option value ...: the options that `redis-cli --rdb` sets before SYNC. */
import { argumentIs, quotedText } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { fail, failWith } from '../context/replies.js';
import { defineGatewayCommand } from '../table/define-command.js';

const MAX_QUOTED_BYTES = 64;

export const replconf = defineGatewayCommand({
  id: 1100,
  name: 'replconf',
  arity: -1,
  flags: ['admin', 'noscript', 'loading', 'stale', 'allow_busy'],
  group: 'server',
  since: '3.0.0',
  summary: 'Sets the options of a following SYNC.',
  differences: 'Only `capa`, `rdb-only` and `rdb-filter-only functions` exist.',
  complexity: 'O(1)',
  run,
});

function run(context: GatewayContext): void {
  const { request, session } = context;
  if (request.count % 2 === 0) return void fail(context, 'SYNTAX');
  const options = { acceptsEndMark: false, isFileOnly: false, isFunctionsOnly: false, ...session.syncOptions };
  for (let i = 1; i < request.count; i += 2) {
    if (argumentIs(request, i, 'capa')) options.acceptsEndMark ||= argumentIs(request, i + 1, 'eof');
    else if (argumentIs(request, i, 'rdb-only')) options.isFileOnly = argumentIs(request, i + 1, '1');
    else if (argumentIs(request, i, 'rdb-filter-only') && argumentIs(request, i + 1, 'functions')) {
      options.isFunctionsOnly = true;
    } else {
      return void failWith(context, `ERR Unrecognized REPLCONF option: ${quotedText(request, i, MAX_QUOTED_BYTES)}`);
    }
  }
  session.syncOptions = options;
  context.reply.ok();
}
