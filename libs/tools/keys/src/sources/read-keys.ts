import type { RdbKey } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { type Connection, keyAt, type Place, ToolError } from '#libs/tools/client';
import type { Job } from '../job/job.js';
import type { StoreFields } from '../job/store-definitions.js';
import { type Source, totalKeys } from './source.js';

/** SCAN silently omits the keys that the user may not read. RANDOMKEY is refused unless the user may read all. */
export async function checkSeesAllKeys(connection: Connection, stores: readonly StoreFields[]): Promise<void> {
  for (const { name: store } of stores) {
    const reply = await connection.reply(['RANDOMKEY'], { store, database: 0 });
    if (!(reply instanceof RespError) || reply.code !== 'NOPERM') continue;
    throw connection.failure(`the user may not read all keys of the store ${store}: ${reply.message}`);
  }
}

/** Reads a source for a file. Shows the progress, and warns of each large value that changed while it was read. */
export async function* readKeys(
  source: Source,
  title: string,
  { reporter, signal }: Job,
): AsyncGenerator<{ readonly place: Place; readonly keys: readonly RdbKey[] }> {
  reporter.begin(title, totalKeys(source));
  for await (const { place, keys } of source.batches()) {
    signal.throwIfAborted();
    const values = keys.map((key) => {
      if ('problem' in key) throw new ToolError(`cannot read ${keyAt(key.key, place)}: ${key.problem}`);
      if (key.hasChanged === true) reporter.warn(`The large ${keyAt(key.key, place)} changed while it was read.`);
      return key;
    });
    yield { place, keys: values };
    reporter.advance(keys.length);
  }
}
