import { Controller, HttpCode, Inject, Param, Post, Req } from '@nestjs/common';
import { BOUNDS } from '#libs/foundation/kernel';
import { authorize, mayRun } from '../access/authorize.js';
import type { Words } from '../access/route-commands.js';
import { bytesOf, textOfBytes } from './batch-text.js';
import { type CommandTarget, CommandRunner } from '../commands/command-runner.js';
import { consistencyOf } from '../commands/consistency.js';
import { entryOf, writtenOf } from '../keys/entry.js';
import { failure, invalidField, ProblemException } from '../problems/problem.js';
import { BodyReader } from '../http/request-body.js';
import { contextOf, type RestRequest } from '../http/request-context.js';
import { API_PREFIX, REST_BOUNDS } from '../rest-options.js';
import { runBounded } from '../commands/run-bounded.js';
import { validated, validatedList } from '../http/validation.js';
import { DatabaseQuery } from '../http/query-fields.js';
import type { TextEncoding } from '../http/schema.js';
import {
  type Batch,
  BATCH_DELETE,
  BATCH_DESCRIBE,
  BATCH_GET,
  BATCH_SET,
  type BatchReply,
  type BatchResult,
  type KeyEntry,
  type SetEntry,
} from './batch-entries.js';

type Outcome = Omit<BatchResult, 'key' | 'key_encoding'>;
type Execute<E> = (target: CommandTarget, key: Uint8Array, entry: E, index: number) => Promise<Outcome>;

const NOT_FOUND: Outcome = { status: 404 };

/**
 * Handles many entries in one request. Each is executed separately, like a pipeline of commands, so a batch is not
 * atomic and one failure does not affect the others. Invalid input is refused as a whole, before anything is executed.
 */
@Controller(`${API_PREFIX}/stores/:store/batch`)
export class BatchController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(BodyReader) private readonly bodies: BodyReader,
  ) {}

  @Post('get')
  @HttpCode(200)
  get(@Param('store') store: string, @Req() request: RestRequest): Promise<BatchReply> {
    let replyBytes = 0;
    return this.batch(store, request, BATCH_GET, async (target, key, entry) => {
      authorize(request, ['GET', key], store);
      if (replyBytes > REST_BOUNDS.maxBatchReplyBytes) throw replyTooLarge();
      const found = entryOf(await this.commands.run(target, ['HC.GET', key, 'TIMES']));
      if (found === undefined) return NOT_FOUND;
      replyBytes += found.value.length;
      if (replyBytes > REST_BOUNDS.maxBatchReplyBytes) throw replyTooLarge();
      // Only an omitted encoding means UTF-8.
      const { value, encoding } = textOfBytes(found.value, entry.encoding === null ? 'base64' : entry.encoding);
      return { status: 200, value, encoding, etag: found.etag, ttl_ms: found.ttlMs };
    });
  }

  @Post('set')
  @HttpCode(200)
  set(@Param('store') store: string, @Req() request: RestRequest): Promise<BatchReply> {
    const values: Uint8Array[] = [];
    const prepare = (entry: SetEntry, index: number): void => {
      values.push(decoded(`entries[${index}].value`, entry.value, entry.encoding));
    };
    return this.batch(
      store,
      request,
      BATCH_SET,
      async (target, key, entry, index) => {
        authorize(request, ['SET', key], store);
        const expiry = entry.ttl_ms == null ? [] : ['PX', String(entry.ttl_ms)];
        const written = writtenOf(await this.commands.run(target, ['HC.SET', key, values[index], ...expiry]));
        return { status: written.created ? 201 : 204, etag: written.etag };
      },
      prepare,
    );
  }

  @Post('delete')
  @HttpCode(200)
  delete(@Param('store') store: string, @Req() request: RestRequest): Promise<BatchReply> {
    return this.batch(store, request, BATCH_DELETE, async (target, key) => {
      authorize(request, ['DEL', key], store);
      const deleted = await this.commands.run(target, ['HC.DEL', key]);
      return deleted === 1 ? { status: 204 } : NOT_FOUND;
    });
  }

  /** Leaves out the fields that the user has no right to. None of these commands counts as a use of the entry. */
  @Post('describe')
  @HttpCode(200)
  describe(@Param('store') store: string, @Req() request: RestRequest): Promise<BatchReply> {
    return this.batch(store, request, BATCH_DESCRIBE, async (target, key) => {
      const run = async (words: Words) => {
        if (!mayRun(request, words)) return undefined;
        authorize(request, words, store);
        return this.commands.run({ ...target, isObserver: true }, words);
      };
      const [type, ttlMs, bytes] = await Promise.all([
        run(['TYPE', key]),
        run(['PTTL', key]),
        run(['MEMORY', 'USAGE', key]),
      ]);
      if (type === 'none' || ttlMs === -2 || bytes === null) return NOT_FOUND;
      return {
        status: 200,
        ...(type !== undefined && { type: String(type) }),
        ...(ttlMs !== undefined && { ttl_ms: ttlMs === -1 ? null : Number(ttlMs) }),
        ...(bytes !== undefined && { memory_bytes: Number(bytes) }),
      };
    });
  }

  private async batch<E extends KeyEntry>(
    store: string,
    request: RestRequest,
    kind: Batch<E>,
    execute: Execute<E>,
    prepare?: (entry: E, index: number) => void,
  ): Promise<BatchReply> {
    this.commands.store(store);
    const { database: databaseText } = validated(DatabaseQuery, request.query);
    const consistency = consistencyOf(request.headers);
    const target = {
      store,
      database: this.commands.database(store, databaseText),
      consistency,
      origin: contextOf(request).origin,
    };
    const body = validated(kind.body, await this.bodies.readJson(request, REST_BOUNDS.maxBatchBodyBytes));
    const entries = await validatedList(kind.entry, body.entries, 'entries');
    const keys = entries.map((entry, index) => keyOf(entry, index));
    if (prepare) entries.forEach(prepare);
    const results = await runBounded(entries, REST_BOUNDS.batchConcurrency, (entry, index) =>
      result(entry, execute(target, keys[index], entry, index)),
    );
    return { results, failed: results.filter(({ status }) => status >= 400 && status !== 404).length };
  }
}

async function result(entry: KeyEntry, execution: Promise<Outcome>): Promise<BatchResult> {
  const named = { key: entry.key, key_encoding: entry.key_encoding ?? ('utf8' as const) };
  try {
    return { ...named, ...(await execution) };
  } catch (error) {
    if (!(error instanceof ProblemException)) throw error;
    return { ...named, status: error.problem.status, error: error.problem };
  }
}

function keyOf(entry: KeyEntry, index: number): Uint8Array {
  const field = `entries[${index}].key`;
  const key = decoded(field, entry.key, entry.key_encoding);
  if (key.length <= BOUNDS.maxKeyBytes) return key;
  throw invalidField(field, `${key.length} bytes long`, `up to ${BOUNDS.maxKeyBytes} bytes`);
}

function decoded(field: string, text: string, encoding: TextEncoding | null | undefined): Uint8Array {
  const bytes = bytesOf(text, encoding ?? 'utf8');
  if (bytes !== undefined) return bytes;
  throw invalidField(field, text, encoding === 'base64' ? 'base64' : 'text without half surrogate pairs');
}

function replyTooLarge(): ProblemException {
  return failure(
    'REPLY_TOO_LARGE',
    `the values of the batch exceed ${REST_BOUNDS.maxBatchReplyBytes} bytes; get this one alone`,
  );
}
