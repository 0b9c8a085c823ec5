// The clients of the upgrade load that use the features of level 7.
import { fieldsOf } from '../support/raw-connection.js';
import { words } from './checks.js';
import { HISTORY_STORE, timeBetweenWrites, withHistory } from './level-5-writers.js';
import type { Writer } from './writer.js';

const PREFIX = 'moving:';

/**
 * Each transaction writes two keys, and another client then changes one key of every second pair. An undo must keep those pairs
 * whole, whichever build recorded their transaction.
 */
function wholeUndoWriter(): Writer {
  let pairs: string[][] = [];
  let count = 0;
  let fromMs: number | undefined;
  const isKept = (index: number): boolean => index % 2 === 0;
  return {
    async write(send) {
      fromMs ??= await timeBetweenWrites();
      const pair = ['a', 'b'].map((name) => `pair:${count}:${name}`);
      await send(words('CLIENT SETNAME pairs'), ['MULTI'], ...pair.map((key) => ['SET', key, 'pair']), ['EXEC']);
      if (isKept(pairs.length)) await send(['SET', pair[1], 'later']);
      pairs.push(pair);
      count++;
    },
    async verify(send) {
      await send(words(`UNDO FROM ${fromMs} NAME pairs MATCH pair:* WHOLE`));
      const values = pairs.flatMap((_, index) => (isKept(index) ? ['pair', 'later'] : [null, null]));
      expect(await send(['MGET', ...pairs.flat()])).toEqual(values);
      [pairs, fromMs] = [[], undefined];
    },
  };
}

/** Erases the overwritten values of its keys after each step. No later primary may return them. */
function erasingWriter(): Writer {
  const keys: string[] = [];
  return {
    async write(send) {
      const key = `secret:${keys.length}`;
      for (const value of ['leaked', 'replaced']) await send(['SET', key, value]);
      keys.push(key);
    },
    async verify(send) {
      await send(words('HISTORY-FORGET MATCH secret:*'));
      for (const key of keys) {
        const versions = (await send(['HISTORY', key])) as string[][];
        expect([key, versions.map((version) => fieldsOf(version)['value'])]).toEqual([
          key,
          expect.not.arrayContaining(['leaked']),
        ]);
      }
      expect(await send(['MGET', ...keys])).toEqual(keys.map(() => 'replaced'));
    },
  };
}

/** Gathers or spreads its keys after each step, when every owner is up. The next step writes them in their new partitions. */
function relocationWriter(): Writer {
  const keys: string[] = [];
  let isTogether = false;
  return {
    async write(send) {
      const key = PREFIX + keys.length;
      await send(['SET', key, key]);
      keys.push(key);
    },
    async verify(send) {
      isTogether = !isTogether;
      await send(words(`STORE ALTER ${HISTORY_STORE} ${isTogether ? `TOGETHER ${PREFIX}` : 'NOTOGETHER'} FORCE`));
      expect(await send(['MGET', ...keys])).toEqual(keys);
      expect(((await send(['KEYS', `${PREFIX}*`])) as string[]).toSorted()).toEqual(keys.toSorted());
    },
  };
}

/** Declares no keys, so a storage node names the partition in which the script runs. */
function routedScriptWriter(): Writer {
  const keys: string[] = [];
  return {
    async write(send) {
      const key = `routed:${keys.length}`;
      await send(['EVAL', "return redis.call('SET', ARGV[1], ARGV[1])", '0', key]);
      keys.push(key);
    },
    verify: async (send) => expect(await send(['MGET', ...keys])).toEqual(keys),
  };
}

export function level7Writers(): Writer[] {
  return [...[wholeUndoWriter(), erasingWriter(), relocationWriter()].map(withHistory), routedScriptWriter()];
}
