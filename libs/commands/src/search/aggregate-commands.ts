/** The commands that run an aggregation, at once or through a cursor. */
import { findIndex } from '#libs/control/cluster';
import {
  Aggregation,
  Budget,
  HybridSearch,
  ResultMemory,
  SearchError,
  unknownArgument,
  type Value,
  WordReader,
} from '#libs/data/search';
import { backoffMs, startTask, type Task, waitFor } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import { Procedure, settled, type WriteReply } from '../context/procedure.js';
import { word } from '../table/argument-docs.js';
import type { CursorOutcome, CursorRequest, CursorSource } from './cursor-table.js';
import type { IndexDefinition } from './definitions.js';
import { toHits } from './node-replies.js';
import { writeHybrid, writeRows } from './result-replies.js';
import { defineSearchCommand, INDEX, noSuchIndex, QUERY, SearchCall } from './search-call.js';

/** The longest pause between two requests for a page that is not ready. */
const MAX_PAUSE_MS = 16;

interface Job {
  readonly index: IndexDefinition;
  readonly aggregation: Aggregation;
  readonly words: readonly string[];
}

export const AGGREGATE_COMMANDS = [
  defineSearchCommand({
    id: 1609,
    name: 'ft.aggregate',
    arity: -3,
    access: 'readonly',
    summary: 'Groups, transforms and sorts the documents that match a query.',
    complexity: 'O(N log N) where N is the number of matching documents.',
    arguments: QUERY,
    *run(call, [name, ...words]) {
      const { procedure } = call;
      const { cursors, user } = procedure.caller;
      const index = call.index(name, noSuchIndex(name));
      const memory = new ResultMemory(cursors.memory);
      const job = { index, words, aggregation: new Aggregation(words, index.schema, memory) };
      let id: number | undefined;
      try {
        if (job.aggregation.cursor === undefined) return yield* aggregate(call, job);
        for (const word of words) memory.keep(word.length);
        const owner = ownerOf(call, index);
        const source = { owner, user, aggregation: job.aggregation, readBatch: batchReader(call, job) };
        id = cursors.open({ ...source, hasIndex: () => hasIndex(procedure, index) });
        return yield* serve(call, { action: 'read', id, owner, count: 0 });
      } finally {
        if (id === undefined) memory.close();
      }
    },
  }),
  defineSearchCommand({
    id: 1612,
    name: 'ft.cursor',
    arity: -4,
    access: 'readonly',
    summary: "Reads the next rows of an aggregation's cursor, or deletes the cursor.",
    complexity: 'O(N) where N is the number of rows that are read.',
    arguments: [
      { name: 'action', type: 'oneof', arguments: [word('READ'), word('DEL')] },
      INDEX,
      { name: 'cursor', type: 'integer' },
      { name: 'count', type: 'integer', token: 'COUNT', optional: true },
    ],
    run(call, words) {
      const reader = new WordReader(words);
      const action = reader.choice('FT.CURSOR', ['READ', 'DEL']) === 'READ' ? 'read' : 'delete';
      const name = reader.word('the index');
      const owner = ownerOf(call, call.index(name, noSuchIndex(name)));
      const id = reader.integer('the cursor');
      const count = action === 'read' && reader.accept('COUNT') ? reader.integer('COUNT') : 0;
      if (!reader.isDone) throw unknownArgument(reader.word('FT.CURSOR'));
      return serve(call, { action, id, owner, count });
    },
  }),
  defineSearchCommand({
    id: 1613,
    name: 'ft.hybrid',
    arity: -7,
    access: 'readonly',
    summary: 'Ranks the documents of an index by a text query and a vector query together.',
    complexity: 'As for the two searches.',
    arguments: [
      INDEX,
      { name: 'query', type: 'string', token: 'SEARCH' },
      { name: 'field', type: 'string', token: 'VSIM' },
      { name: 'vector', type: 'string' },
      { name: 'option', type: 'string', optional: true, multiple: true },
    ],
    *run(call, [name, ...words]) {
      const { caller } = call.procedure;
      const startMs = caller.monotonicMs();
      const index = call.index(name, noSuchIndex(name));
      const memory = new ResultMemory(caller.cursors.memory);
      const search = new HybridSearch(words, index.schema, memory);
      try {
        const nodes = ((yield* call.ask(index, 'hybrid', words)) as Value[][]).map((node) => node.map(toHits));
        const rows = search.finish(nodes, new Budget(caller, search.runMs));
        return (reply) => writeHybrid(reply, rows, caller.monotonicMs() - startMs);
      } finally {
        memory.close();
      }
    },
  }),
];

function* aggregate(call: SearchCall, job: Job): Task<WriteReply> {
  do yield* readBatch(call, job);
  while (!job.aggregation.isComplete);
  const rows = job.aggregation.pipeline.remove();
  return (reply) => writeRows(reply, rows);
}

function* readBatch(call: SearchCall, { index, aggregation, words }: Job): Task {
  const { batch, runMs } = aggregation;
  const results = yield* settled(call.ask(index, 'aggregate', [`${batch.index}`, `${batch.count}`, ...words]));
  if (!(results instanceof RespError)) aggregation.take(results.map(toHits), new Budget(call.procedure.caller, runMs));
  else if (!aggregation.recover(results.message)) throw results;
}

/** Compares the words, because parsing a definition can throw. */
function hasIndex(procedure: Procedure, { name, definition }: IndexDefinition): boolean {
  const words = findIndex(procedure.caller.store() ?? {}, name)?.definition;
  return words?.length === definition.length && words.every((each, i) => each === definition[i]);
}

/** The batches of a cursor outlive its connection. Each FT.CURSOR checks the rights of its own. */
function batchReader({ procedure }: SearchCall, job: Job): CursorSource['readBatch'] {
  const detached = new Procedure({ ...procedure.caller, refusal: () => undefined, cancellation: () => undefined });
  function* read(): Task<WriteReply | undefined> {
    try {
      return void (yield* readBatch(new SearchCall(detached), job));
    } catch (error) {
      if (!(error instanceof SearchError || error instanceof RespError)) throw error;
      return (reply) => reply.error(error.message);
    }
  }
  return (done) => startTask(read(), done);
}

function ownerOf({ procedure }: SearchCall, { name, fingerprint }: IndexDefinition): string {
  return JSON.stringify([procedure.store.id, name, fingerprint, procedure.caller.user]);
}

function* serve({ procedure }: SearchCall, request: Omit<CursorRequest, 'protocol'>): Task<WriteReply> {
  const { cursors, protocol, pause } = procedure.caller;
  for (let retries = 0; ; retries++) {
    const outcome = yield* waitFor<CursorOutcome | 'unanswered'>((done) =>
      cursors.serve({ ...request, protocol }, done),
    );
    if (outcome === 'unanswered')
      throw new RespError("ERR the cursor's gateway did not reply, and a page may be lost: run the aggregation again");
    if (outcome === 'unknown')
      throw new RespError(request.action === 'read' ? `Cursor not found, id: ${request.id}` : 'Cursor does not exist');
    if (outcome !== 'pending') return (reply) => reply.raw(outcome);
    yield* pause(backoffMs(retries, 1, MAX_PAUSE_MS));
    procedure.check();
  }
}
