import { latin1Bytes } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, argumentText } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { wantedKeysOf } from './wanted-keys.js';

const STEPS = ['open', 'pause', 'take', 'fix', 'logs', 'renew', 'end'] as const;
/** Follows the one store of `open` if the cut is for a confined user. Release 0.8.0 takes it for an unknown store. */
export const CONFINED_CUT = 'confined';

/** HC.CUT step id [argument …]: the storage nodes' part of HC.BACKUP. Each step calls the method of `Cuts` with its name. */
export const hcCut = defineStorageCommand({
  id: 1180,
  name: 'hc.cut',
  arity: -3,
  route: 'all',
  merge: 'concat',
  flags: ['admin', 'noscript', 'no_multi'],
  ignoresEntries: true,
  group: 'hypercache',
  since: 'hypercache',
  summary: 'Runs one step of a cut on the storage nodes. HC.BACKUP sends this command.',
  complexity: 'O(N) where N is the number of partitions, stores and unfinished transactions.',
  arguments: [
    { name: 'step', type: 'string' },
    { name: 'id', type: 'string' },
    { name: 'argument', type: 'string', optional: true, multiple: true },
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { request, reply } = context;
  const step = STEPS.find((each) => argumentIs(request, 1, each));
  if (step === undefined) return fail(context, 'SYNTAX');
  const result = run(context, step) ?? [];
  if (typeof result === 'string') return failWith(context, result);
  reply.arrayHeader(result.length);
  for (const name of result) reply.bulk(latin1Bytes(name));
  return 'done';
}

function run({ request, cuts }: StorageContext, step: (typeof STEPS)[number]): readonly string[] | string | undefined {
  const id = argumentText(request, 2);
  const indexes = Array.from({ length: request.count - 3 }, (_, i) => i + 3);
  switch (step) {
    case 'open':
      return cuts.open(
        id,
        indexes.map((index) => integerArgument(request, index) ?? -1),
        argumentIs(request, request.count - 1, CONFINED_CUT),
      );
    case 'pause':
      return cuts.pause(id);
    case 'take':
      return cuts.take(id, new Set(indexes.map((index) => argumentText(request, index))));
    case 'fix': {
      const keys = wantedKeysOf(request);
      return keys === undefined ? 'ERR syntax error' : cuts.fix(id, integerArgument(request, 3) ?? -1, keys);
    }
    case 'logs':
      return cuts.logs(id, request.count === 4 ? (integerArgument(request, 3) ?? -1) : -1);
    case 'renew':
      return void cuts.renew(id);
    case 'end':
      return void cuts.end(id);
  }
}
