/**
 * UNLINK-MATCH pattern [DRYRUN]: deletes the matching keys of the connection's database, and returns their number. The
 * gateway alternates SCAN and UNLINK, so the deletions are ordinary ones, and other clients are served between them.
 */
import { errorText, latin1Bytes, type Task } from '#libs/foundation/kernel';
import { RespError, type RespValue } from '#libs/protocol/resp';
import { argumentBytes, argumentIs } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { CONNECTION_CLOSED, type Procedure, settled, type WriteReply } from '../context/procedure.js';
import { fail, failWith } from '../context/replies.js';
import { word } from '../table/argument-docs.js';
import type { GatewayCommand } from '../table/command.js';
import { defineGatewayCommand } from '../table/define-command.js';
import { patternError } from './pattern-argument.js';

/** About how many keys one step examines or deletes. */
const KEYS_PER_STEP = 1000;
const DIGIT_ZERO = 0x30;

export const unlinkMatch: GatewayCommand = defineGatewayCommand({
  id: 1620,
  name: 'unlink-match',
  arity: -2,
  flags: ['write', 'noscript', 'no_multi'],
  group: 'generic',
  since: 'hypercache',
  uses: (_, name) => [{ kind: 'entries', name }],
  categories: ['keyspace', 'dangerous'],
  summary: 'Deletes all keys that match a pattern, in steps, and returns their number.',
  complexity: 'O(N) where N is the number of keys in the database.',
  arguments: [{ name: 'pattern', type: 'pattern' }, word('DRYRUN', { optional: true })],
  run,
});

function run(context: GatewayContext): void {
  const { request } = context;
  const isDryRun = request.count === 3 && argumentIs(request, 2, 'dryrun');
  if (request.count > 2 && !isDryRun) return void fail(context, 'SYNTAX');
  const error = patternError(request, 1);
  if (error !== undefined) return void failWith(context, error);
  const pattern = argumentBytes(request, 1);
  context.proceed('store', (procedure) => unlinkAll(procedure, pattern, isDryRun));
}

function* unlinkAll(procedure: Procedure, pattern: Uint8Array, isDryRun: boolean): Task<WriteReply> {
  const { caller } = procedure;
  let count = 0;
  /** Each attempt filters the keys again, because the user's rules may have changed since the last one. */
  function* unlink(found: readonly Uint8Array[]): Task<RespValue> {
    // A client that was interrupted looks the same as one that has closed only its sending side.
    if (!isDryRun && caller.hasEndedInput()) throw new RespError(CONNECTION_CLOSED);
    const keys = caller.writableKeys(found);
    return isDryRun || keys.length === 0 ? keys.length : yield* caller.send([latin1Bytes('UNLINK'), ...keys], true);
  }
  function* walk(): Task {
    let [cursor, found] = [latin1Bytes('0'), [] as Uint8Array[]];
    const switches = procedure.store.placement?.switches ?? 0;
    do {
      const scan = ['SCAN', cursor, 'MATCH', pattern, 'COUNT', String(KEYS_PER_STEP)];
      [cursor, found] = (yield* procedure.run(scan, { repeats: 'always' })) as [Uint8Array, Uint8Array[]];
      const latest = procedure.store.placement?.switches ?? 0;
      if (isDryRun && latest !== switches) {
        // The scan begins again after a change of prefixes, so a dry run would count keys twice.
        count = 0;
        return yield* walk();
      }
      // After an unknown outcome, the count would be wrong.
      count += Number(yield* procedure.step({ repeats: 'if-not-executed' }, () => unlink(found)));
    } while (cursor.length > 1 || cursor[0] !== DIGIT_ZERO);
  }
  const error = yield* settled(walk());
  if (error === undefined) return (reply) => reply.integer(count);
  if (isDryRun || count === 0) throw error;
  throw new RespError(`${errorText('PARTLY_EXECUTED')}: stopped after deleting at least ${count}: ${error.message}`);
}
