/** Lists and queries search indexes. The gateway checks the user's keys, because they depend on the index. */
import { Controller, Get, HttpCode, Inject, Param, Post, Req } from '@nestjs/common';
import { errorCodeOf } from '#libs/foundation/kernel';
import { decodeReply, RespError, type RespValue } from '#libs/protocol/resp';
import { authorize, callerOf } from '../access/authorize.js';
import type { Words } from '../access/route-commands.js';
import { bytesOf, textOfBytes } from '../batch/batch-text.js';
import { CommandRunner } from '../commands/command-runner.js';
import { consistencyOf } from '../commands/consistency.js';
import { BodyReader } from '../http/request-body.js';
import { contextOf, type RestRequest } from '../http/request-context.js';
import { allowing, ANY_OBJECT, checkedAs, validated } from '../http/validation.js';
import { failure, invalidField } from '../problems/problem.js';
import { problemOfReply } from '../problems/reply-problem.js';
import { API_PREFIX, REST_BOUNDS } from '../rest-options.js';
import {
  allOptional,
  count,
  decimal,
  dictionary,
  encoding,
  flag,
  having,
  KEY_FIELDS,
  list,
  model,
  object,
  requestModel,
  type Static,
  text,
  type TextEncoding,
} from '../http/schema.js';

const DEFAULT_RESULTS = 10;
const MAX_RESULTS = 1000;

const textsByName = (value: string, description: string) =>
  checkedAs(ANY_OBJECT, 'an object of texts', dictionary(text(value), description));

export const SearchBody = requestModel('Search', 'A query.', {
  index: text('An index or an alias.'),
  query: text('In dialect 2.'),
  ...allOptional({
    params: textsByName('A value.', 'The parameters of the query.'),
    base64_params: textsByName('Base64.', 'Binary ones, such as vectors.'),
    fields: allowing(
      'a list of texts',
      list(text('A field or a JSON path.'), 'The fields to return. The default is the whole document.'),
    ),
    sort_by: text('A field of the index, or a distance.'),
    descending: flag('Reverses the order of `sort_by`.'),
    offset: allowing('an integer from 0', count('The results to skip.')),
    limit: allowing(
      `an integer from 0 to ${MAX_RESULTS}`,
      having(count('The results to return.'), { default: DEFAULT_RESULTS, maximum: MAX_RESULTS }),
    ),
  }),
});
type SearchBody = Static<typeof SearchBody>;

const Field = object('A field.', {
  name: text('Its name.', 'name'),
  value: text('Its value.', 'Tea'),
  encoding: encoding('How the value is written.'),
});
const SearchResult = object('A document.', {
  ...KEY_FIELDS,
  score: decimal('Its BM25 score.', 0.29),
  fields: list(Field, 'Its fields. A whole JSON document is the field `$`.'),
});
export const SearchReply = model('SearchResults', 'A page.', {
  total: count('All matches.', 1),
  results: list(SearchResult, 'The requested matches.'),
});
export const IndexesReply = model('Indexes', 'Search indexes.', {
  indexes: list(text('A name.'), 'Those whose keys the user may read.', ['items']),
});

@Controller(`${API_PREFIX}/stores/:store`)
export class SearchController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(BodyReader) private readonly bodies: BodyReader,
  ) {}

  @Get('indexes')
  async list(@Param('store') store: string, @Req() request: RestRequest): Promise<Static<typeof IndexesReply>> {
    return { indexes: ((await this.run(request, store, ['FT._LIST'])) as Uint8Array[]).map(nameOf) };
  }

  @Post('search')
  @HttpCode(200)
  async search(@Param('store') store: string, @Req() request: RestRequest): Promise<Static<typeof SearchReply>> {
    const body = validated(SearchBody, await this.bodies.readJson(request, REST_BOUNDS.maxBatchBodyBytes));
    const reply = mapOf(await this.run(request, store, commandOf(body)));
    return { total: Number(reply.get('total_results')), results: (reply.get('results') as RespValue[]).map(resultOf) };
  }

  private async run(request: RestRequest, store: string, words: Words): Promise<RespValue> {
    authorize(request, words, store);
    this.commands.store(store);
    const caller = callerOf(request);
    const user = caller.isRestricted() ? (caller.user ?? 'default') : undefined;
    const target = {
      store,
      database: 0,
      consistency: consistencyOf(request.headers),
      origin: contextOf(request).origin,
      user,
    };
    const reply = await this.commands.execute(target, words, decodeReply);
    if (!(reply instanceof RespError)) return reply;
    // Errors in Redis's wording, such as those of syntax, have no prefix.
    throw errorCodeOf(reply.message) === undefined ? failure('INVALID_REQUEST', reply.message) : problemOfReply(reply);
  }
}

function commandOf(body: SearchBody): Words {
  const parameters = [...pairsOf(body, 'params', 'utf8'), ...pairsOf(body, 'base64_params', 'base64')];
  return [
    ...['FT.SEARCH', body.index, body.query, 'DIALECT', '2', 'WITHSCORES'],
    ...['LIMIT', `${body.offset ?? 0}`, `${body.limit ?? DEFAULT_RESULTS}`],
    ...['PARAMS', `${parameters.length}`, ...parameters],
    ...(body.fields
      ? ['RETURN', `${3 * body.fields.length}`, ...body.fields.flatMap((name) => [name, 'AS', name])]
      : []),
    ...(body.sort_by == null ? [] : ['SORTBY', body.sort_by, body.descending ? 'DESC' : 'ASC']),
  ];
}

function pairsOf(body: SearchBody, field: 'params' | 'base64_params', encoding: TextEncoding): Words {
  return Object.entries(body[field] ?? {}).flatMap(([name, value]) => {
    const bytes = typeof value === 'string' ? bytesOf(value, encoding) : undefined;
    if (bytes === undefined) throw invalidField(field, value, `texts in ${encoding}`);
    return [name, bytes];
  });
}

function resultOf(item: RespValue): Static<typeof SearchResult> {
  const result = mapOf(item);
  const key = textOfBytes(result.get('id') as Uint8Array);
  const fields = Array.from(mapOf(result.get('extra_attributes') ?? []), ([name, value]) => ({
    name,
    ...textOfBytes(value as Uint8Array),
  }));
  return { key: key.value, key_encoding: key.encoding, score: Number(result.get('score')), fields };
}

function mapOf(pairs: RespValue): Map<string, RespValue> {
  return new Map((pairs as [string | Uint8Array, RespValue][]).map(([name, value]) => [nameOf(name), value]));
}

function nameOf(name: string | Uint8Array): string {
  return Buffer.from(name).toString();
}
