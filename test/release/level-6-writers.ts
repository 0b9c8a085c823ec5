// The clients of the upgrade load that use the features of level 6.
import { fieldsOf, type Printable } from '../support/raw-connection.js';
import { words } from './checks.js';
import { searchWriter, timeBetweenWrites, withHistory } from './level-5-writers.js';
import type { Send, Writer } from './writer.js';

export const GERMAN_INDEX = 'LANGUAGE german SCHEMA n NUMERIC v VECTOR FLAT 6 TYPE FLOAT16 DIM 2 DISTANCE_METRIC L2';

async function keysChangedBy(send: Send, name: string): Promise<Set<Printable>> {
  const keys = new Set<Printable>();
  let cursor = '0';
  do {
    const [next, changes] = (await send(words(`HISTORY-SCAN ${cursor} NAME ${name}`))) as [string, Printable[]];
    for (const change of changes) keys.add(fieldsOf(change)['key']);
    cursor = next;
  } while (cursor !== '0');
  return keys;
}

/** One client overwrites the keys of another. Its changes are found and undone, whichever build recorded their author. */
function undoWriter(): Writer {
  const keys: string[] = [];
  let fromMs: number | undefined;
  return {
    async write(send) {
      fromMs ??= await timeBetweenWrites();
      const key = `key:${keys.length}`;
      for (const name of ['good', 'bad']) await send(['CLIENT', 'SETNAME', name], ['SET', key, name]);
      keys.push(key);
    },
    async verify(send) {
      expect(await keysChangedBy(send, 'bad')).toEqual(new Set(keys));
      await send(words(`UNDO FROM ${fromMs} NAME bad MATCH *`));
      expect(await send(['MGET', ...keys])).toEqual(keys.map(() => 'good'));
    },
  };
}

export function level6Writers(): Writer[] {
  const search = searchWriter('german', `PREFIX 1 german: ${GERMAN_INDEX}`, (key, n) => words(`HSET ${key} n ${n}`));
  return [withHistory(undoWriter()), search];
}
