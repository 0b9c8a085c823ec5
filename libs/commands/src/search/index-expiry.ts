/**
 * Removes a temporary index and its documents once it has been idle on all primaries. Each batch of keys is watched before
 * the idle time is checked, so a document that a client stores meanwhile is never deleted. The index then stays.
 */
import type { TableIndex } from '#libs/control/cluster';
import { SearchError } from '#libs/data/search';
import { latin1Bytes, type Task } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import { accepted, type Conversation, type Procedure } from '../context/procedure.js';
import { definitionOf, type IndexDefinition } from './definitions.js';
import { KEYS_PER_ROUND } from './hc-search.js';
import { MAX_DELETE_ROUNDS } from './index-commands.js';
import { SearchCall } from './search-call.js';

export class IndexExpiry {
  private readonly call: SearchCall;
  private readonly index: IndexDefinition;
  /** Halved whenever a transaction is refused, as one with large documents is. */
  private batchKeys = KEYS_PER_ROUND;

  /** `steadyMs` returns for how long the primaries have been the same. An earlier one may have had the last query. */
  constructor(
    private readonly procedure: Procedure,
    index: TableIndex,
    private readonly steadyMs: () => number,
  ) {
    this.call = new SearchCall(procedure);
    this.index = definitionOf(index);
  }

  /** Returns the time that the index has left, or 0 once it has been removed. Throws RespError. */
  *run(): Task<number> {
    const { call, index } = this;
    let connection: Conversation | undefined;
    try {
      let leftMs = yield* this.leftMs();
      for (let round = 0; leftMs === 0; round++) {
        if (round === MAX_DELETE_ROUNDS) throw new RespError('ERR it has more documents than one attempt deletes');
        const keys = ((yield* call.ask(index, 'keys', [])) as string[][]).flat().slice(0, this.batchKeys);
        if (keys.length === 0) return yield* this.drop();
        leftMs = yield* this.delete((connection ??= this.procedure.caller.connect()), keys.map(latin1Bytes));
      }
      return leftMs;
    } catch (error) {
      throw error instanceof SearchError ? new RespError(error.message) : error;
    } finally {
      connection?.close();
    }
  }

  private *delete(connection: Conversation, keys: readonly Uint8Array[]): Task<number> {
    // If WATCH fails, so does EXEC.
    yield* connection.send([['WATCH', ...keys]]);
    const leftMs = yield* this.leftMs();
    if (leftMs > 0) return leftMs;
    const result = (yield* connection.send([['MULTI'], ['DEL', ...keys], ['EXEC']]))[2];
    if (keys.length === 1) accepted(result);
    else if (result instanceof RespError) this.batchKeys = keys.length >> 1;
    return 0;
  }

  private *drop(): Task<number> {
    const leftMs = yield* this.leftMs();
    if (leftMs === 0) yield* this.call.change({ action: 'drop', name: this.index.name, words: [] });
    return leftMs;
  }

  private *leftMs(): Task<number> {
    const idleTimes = (yield* this.call.ask(this.index, 'idle', [])) as number[];
    return Math.max(0, (this.index.schema.maxIdleMs ?? Infinity) - Math.min(this.steadyMs(), ...idleTimes));
  }
}
