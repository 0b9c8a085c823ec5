/** The commands that define indexes and their aliases. */
import { findIndex, INDEX_EXISTS, levelError } from '#libs/control/cluster';
import { parseSchema, type Schema, SearchError, unknownArgument, unsupported } from '#libs/data/search';
import type { Task } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import type { WriteReply } from '../context/procedure.js';
import { word } from '../table/argument-docs.js';
import type { ArgumentDoc } from '../table/command-row.js';
import { definitionOf, type IndexDefinition } from './definitions.js';
import { KEYS_PER_ROUND } from './hc-search.js';
import { writeExact } from './node-replies.js';
import { defineSearchCommand, INDEX, keysOf, type SearchCall } from './search-call.js';
import { checkPaths } from './sources.js';

/** Ends the deletion of an index's documents if clients add them just as fast. */
export const MAX_DELETE_ROUNDS = 100_000;
const ALIAS: ArgumentDoc = { name: 'alias', type: 'string' };
const FIELDS: ArgumentDoc = { name: 'field', type: 'string', multiple: true };
const BUILDS = 'O(1). The storage nodes then index the keys in the background.';

export const INDEX_COMMANDS = [
  defineSearchCommand({
    id: 1601,
    name: 'ft.create',
    arity: -5,
    access: 'write',
    summary: 'Creates a search index on hashes or JSON documents.',
    complexity: BUILDS,
    arguments: [INDEX, { name: 'option', type: 'string', optional: true, multiple: true }, word('SCHEMA'), FIELDS],
    *run(call, [name, ...words], featureLevel) {
      const schema = checkDefinition(call, words);
      const isTemporary = schema.maxIdleMs !== undefined;
      const tooEarly = isTemporary ? levelError('TEMPORARY', 'temporaryIndexes', featureLevel) : undefined;
      if (tooEarly !== undefined) throw new SearchError(tooEarly);
      // Its expiry deletes the documents.
      if (isTemporary) call.authorize(schema, 'W');
      // Some programs repeat this command before every write, which must not load the coordinators.
      if (findIndex(call.procedure.store, name) !== undefined) throw new SearchError(INDEX_EXISTS);
      const reply = yield* call.change({ action: 'create', name, words });
      if (isTemporary) yield* restartIdleTime(call, name);
      return reply;
    },
  }),
  defineSearchCommand({
    id: 1602,
    name: 'ft.alter',
    arity: -6,
    access: 'write',
    summary: 'Adds fields to an index.',
    complexity: BUILDS,
    differences: 'The whole index is built again, and queries wait for that.',
    arguments: [INDEX, word('SCHEMA'), word('ADD'), FIELDS],
    run(call, [given, schema, add, ...fields]) {
      const { name, definition } = call.index(given);
      if (schema.toUpperCase() === 'SKIPINITIALSCAN') throw unsupported('SKIPINITIALSCAN');
      if (`${schema} ${add}`.toUpperCase() !== 'SCHEMA ADD') throw unknownArgument(`${schema} ${add}`);
      const words = [...definition, ...fields];
      // On their own, so that no word is taken for an option of the last existing field.
      parseSchema(['SCHEMA', ...fields]);
      checkDefinition(call, words);
      return call.change({ action: 'extend', name, words });
    },
  }),
  defineSearchCommand({
    id: 1603,
    name: 'ft.dropindex',
    arity: -2,
    access: 'write',
    isDangerous: true,
    summary: 'Removes an index. With DD, or if the index is temporary, it first deletes the indexed keys.',
    complexity: 'O(1), or with DD O(N) where N is the number of documents.',
    arguments: [INDEX, word('DD', { optional: true })],
    run(call, [name, ...options]) {
      const index = call.index(name);
      return drop(call, index, hasOption(options, 'DD') || index.schema.maxIdleMs !== undefined);
    },
  }),
  defineSearchCommand({
    id: 1614,
    name: 'ft.drop',
    arity: -2,
    access: 'write',
    isDangerous: true,
    summary: 'Deletes the indexed keys and removes the index. With KEEPDOCS, it keeps the keys.',
    complexity: 'O(N) where N is the number of documents, or with KEEPDOCS O(1).',
    arguments: [INDEX, word('KEEPDOCS', { optional: true })],
    run: (call, [name, ...options]) => drop(call, call.index(name), !hasOption(options, 'KEEPDOCS')),
  }),
  defineSearchCommand({
    id: 1604,
    name: 'ft._list',
    arity: 1,
    access: 'readonly',
    summary: 'Returns the names of the indexes whose keys the user may read.',
    complexity: 'O(N) where N is the number of indexes.',
    arguments: [],
    run(call) {
      const names = (call.procedure.store.indexes ?? [])
        .filter((index) => call.procedure.caller.refusal(keysOf(definitionOf(index).schema, 'R'), true) === undefined)
        .map(({ name }) => name);
      return (reply) => writeExact(reply, names);
    },
  }),
  defineSearchCommand({
    id: 1605,
    name: 'ft.aliasadd',
    arity: 3,
    access: 'write',
    summary: 'Gives an index another name.',
    complexity: 'O(1)',
    arguments: [ALIAS, INDEX],
    run: (call, [alias, name]) => call.change({ action: 'add-alias', name: call.index(name).name, words: [alias] }),
  }),
  defineSearchCommand({
    id: 1606,
    name: 'ft.aliasupdate',
    arity: 3,
    access: 'write',
    summary: 'Adds an alias to an index, and removes it from any other.',
    complexity: 'O(1)',
    arguments: [ALIAS, INDEX],
    run(call, [alias, name]) {
      const holder = findIndex(call.procedure.store, alias);
      if (holder !== undefined) call.authorize(definitionOf(holder).schema, 'R');
      return call.change({ action: 'move-alias', name: call.index(name).name, words: [alias] });
    },
  }),
  defineSearchCommand({
    id: 1607,
    name: 'ft.aliasdel',
    arity: 2,
    access: 'write',
    summary: 'Removes an alias.',
    complexity: 'O(1)',
    arguments: [ALIAS],
    run: (call, [alias]) =>
      call.change({ action: 'delete-alias', name: call.index(alias, 'Alias does not exist').name, words: [alias] }),
  }),
];

function checkDefinition(call: SearchCall, definition: readonly string[]): Schema {
  const schema = parseSchema(definition);
  checkPaths(schema);
  call.authorize(schema, 'R');
  return schema;
}

/** A node that has not noticed the drop of an equal index still has its idle time. The index exists even if this fails. */
function* restartIdleTime(call: SearchCall, name: string): Task {
  try {
    yield* call.ask(call.index(name), 'use', []);
  } catch (error) {
    if (!(error instanceof SearchError || error instanceof RespError)) throw error;
  }
}

/** Refuses any other option. redis-py sends an empty argument in place of an option that it leaves out. */
function hasOption(options: readonly string[], name: string): boolean {
  const option = options.join(' ').toUpperCase();
  if (option !== '' && option !== name) throw unknownArgument(option);
  return option === name;
}

function* drop(call: SearchCall, index: IndexDefinition, deletesDocuments: boolean): Task<WriteReply> {
  if (deletesDocuments) yield* deleteDocuments(call, index);
  return yield* call.change({ action: 'drop', name: index.name, words: [] });
}

function* deleteDocuments(call: SearchCall, index: IndexDefinition): Task {
  call.authorize(index.schema, 'W');
  for (let round = 0; round < MAX_DELETE_ROUNDS; round++) {
    const lists = (yield* call.ask(index, 'keys', [])) as string[][];
    const keys = lists.flat();
    call.authorize(index.schema, 'W');
    if (keys.length > 0) yield* call.procedure.run(['DEL', ...keys], { repeats: 'never', writes: true });
    if (lists.every(({ length }) => length < KEYS_PER_ROUND)) return call.confirm(index);
  }
  throw new SearchError('ERR the index was not dropped, because documents keep being added');
}
