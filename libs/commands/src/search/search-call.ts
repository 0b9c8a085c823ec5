/** What all FT commands share at the gateway: their row, access checks, and asking the storage nodes. */
import {
  CLUSTER_LIMITS,
  findIndex,
  indexesBytes,
  type IndexEdit,
  type KeyMode,
  UNKNOWN_INDEX,
} from '#libs/control/cluster';
import { type Schema, SearchError, type Value } from '#libs/data/search';
import { backoffMs, errorText, type Task } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import { type Procedure, settled, type WriteReply } from '../context/procedure.js';
import { changeErrorText } from '../store/change-reply.js';
import { knowsStores } from '../store/known-store.js';
import type { ArgumentDoc, CommandRow } from '../table/command-row.js';
import type { GatewayCommand } from '../table/command.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { Use } from '../table/request-uses.js';
import { definitionOf, type IndexDefinition } from './definitions.js';
import { ALL_PREPARED, type NodeReply, readExact, type Task as NodeTask, wordsOf } from './node-replies.js';

/** How long a command waits for the nodes' indexes to catch up, and the longest pause between two attempts. */
const MAX_WAIT_MS = 5000;
const MAX_PAUSE_MS = 100;
const BEHIND = 'TRYAGAIN the index is still being built or updated: FT.INFO shows its progress';
const REDEFINED = 'TRYAGAIN the index was changed while the command ran';

export const INDEX: ArgumentDoc = { name: 'index', type: 'string' };
export const QUERY: readonly ArgumentDoc[] = [
  INDEX,
  { name: 'query', type: 'string' },
  { name: 'option', type: 'string', optional: true, multiple: true },
];

type SearchRow = Pick<CommandRow, 'id' | 'name' | 'arity' | 'summary' | 'complexity' | 'arguments' | 'differences'> & {
  readonly access: 'readonly' | 'write';
  readonly isDangerous?: true;
  /** May throw SearchError. `words` are the arguments after the command's name. */
  readonly run: (call: SearchCall, words: readonly string[], featureLevel: number) => Task<WriteReply> | WriteReply;
};

export function defineSearchCommand({ access, isDangerous, run, ...row }: SearchRow): GatewayCommand {
  return defineGatewayCommand({
    ...row,
    flags: [access, 'noscript'],
    group: 'module',
    since: '8.0.0',
    categories: isDangerous ? ['dangerous', 'search'] : ['search'],
    uses: (_, name) => [{ kind: 'entries', name }],
    run(context) {
      const { reply, session } = context;
      if (!knowsStores(context)) return;
      if (session.database !== 0) return reply.error('ERR search indexes exist only in database 0');
      const { featureLevel } = context.cluster;
      context.proceed('store', (procedure) => {
        const call = new SearchCall(procedure);
        return call.run(() => run(call, wordsOf(procedure.caller.request), featureLevel));
      });
    },
  });
}

export function noSuchIndex(name: string): string {
  return `${name.slice(0, CLUSTER_LIMITS.maxIndexNameLength)}: no such index`;
}

export function keysOf({ prefixes }: Schema, mode: KeyMode): Use[] {
  return prefixes.map((prefix) => ({ kind: 'keys', pattern: `${prefix.replaceAll(/[*?[\\]/g, '\\$&')}*`, mode }));
}

/** The index has changed while the command waited for it. */
class Redefined extends SearchError {}

export class SearchCall {
  private awaited = ALL_PREPARED;
  private hasResults = false;
  private waitsUntilMs: number | undefined;

  constructor(readonly procedure: Procedure) {}

  /** Starts the command again if its index changes before it has any results. */
  *run(command: () => Task<WriteReply> | WriteReply): Task<WriteReply> {
    for (;;) {
      try {
        const reply = command();
        return typeof reply === 'function' ? reply : yield* reply;
      } catch (error) {
        if (error instanceof Redefined && !this.hasResults) continue;
        throw error instanceof SearchError ? new RespError(error.message) : error;
      }
    }
  }

  /** Returns an index whose keys the user may read. */
  index(name: string, ifUnknown = UNKNOWN_INDEX): IndexDefinition {
    const index = findIndex(this.procedure.store, name);
    if (index === undefined) throw new SearchError(ifUnknown);
    const definition = definitionOf(index);
    this.authorize(definition.schema, 'R');
    return definition;
  }

  /** Throws if the index, or the user's right to it, has changed. */
  confirm({ name, fingerprint }: IndexDefinition): void {
    if (findIndex(this.procedure.store, name) === undefined) throw new Redefined(UNKNOWN_INDEX);
    if (this.index(name).fingerprint !== fingerprint) throw new Redefined(REDEFINED);
  }

  authorize(schema: Schema, mode: KeyMode): void {
    const refusal = this.procedure.caller.refusal(keysOf(schema, mode));
    if (refusal !== undefined) throw new SearchError(refusal);
  }

  /** Collects results that cover each partition once. If a node is behind or keys are moving, it asks again after a pause. */
  *ask(index: IndexDefinition, task: NodeTask, words: readonly string[]): Task<Value[]> {
    const { procedure } = this;
    for (let retries = 0; ; retries++) {
      this.confirm(index);
      const step = ['HC.SEARCH', index.name, index.fingerprint, this.awaited, task, ...words];
      const reply = yield* settled(procedure.run(step, { repeats: 'never' }));
      const isMoving = reply instanceof RespError;
      if (isMoving && reply.message !== errorText('KEY_MOVING')) throw reply;
      const replies = isMoving ? [] : (readExact(reply) as readonly NodeReply[]);
      if (!isMoving && replies.every(([result]) => result !== null)) {
        [this.waitsUntilMs, this.awaited, this.hasResults] = [undefined, '', true];
        return replies.map(([result]) => result);
      }
      const nowMs = procedure.caller.monotonicMs();
      if (nowMs > (this.waitsUntilMs ??= nowMs + MAX_WAIT_MS)) throw isMoving ? reply : new SearchError(BEHIND);
      if (!isMoving) this.awaited = [...new Set(replies.flatMap(([, awaited]) => awaited))].join();
      yield* procedure.caller.pause(backoffMs(retries, 1, MAX_PAUSE_MS));
    }
  }

  /** Changes the cluster table. */
  *change(edit: IndexEdit): Task<WriteReply> {
    const { maxIndexBytes } = CLUSTER_LIMITS;
    if (indexesBytes([{ indexes: [{ name: edit.name, aliases: [], definition: edit.words }] }]) > maxIndexBytes)
      throw new SearchError(`ERR the definition of an index has at most ${maxIndexBytes} bytes`);
    const outcome = yield* this.procedure.caller.changeIndex(edit);
    if (outcome.ok) return (reply) => reply.ok();
    throw new RespError(
      outcome.code === 'exists' || outcome.code === 'unknown' ? outcome.reason : changeErrorText(outcome),
    );
  }
}
