// Behaviour of Redis that particular programs rely on.
import { withRaw, type AskTarget } from './target.js';

type Ask = (line: string, ...more: string[]) => Promise<unknown>;

export function dropInCases(target: AskTarget): void {
  const test = (name: string, body: (ask: Ask) => Promise<void>): void =>
    it(name, () =>
      withRaw(target().respPorts[0], (raw) => body((line, ...more) => raw.run(...line.split(' '), ...more))),
    );

  describe('programs that were written for Redis', () => {
    test('pass data in KEYS that is longer than a key', async (ask) => {
      const payload = 't'.repeat(840_000);
      const call = [
        "redis.call('HINCRBY', KEYS[1], 'mails', 1) redis.call('INCR', KEYS[3]) return #KEYS[2]",
        '3',
        'totals',
        payload,
        'other',
      ];
      expect(await ask('EVAL', ...call)).toBe(payload.length);
      await ask('MULTI');
      await ask('EVAL', ...call);
      expect(await ask('EXEC')).toEqual([payload.length]);
      expect(await ask('HGET totals mails')).toBe('2');
      expect(await ask('EVAL', 'return #KEYS[1]', '1', payload)).toBe(payload.length);
      expect(await ask('EVAL', "return redis.call('SET', KEYS[1], 1)", '1', payload)).toContain('key exceeds');
    });

    test('prepare their server with a setup script', async (ask) => {
      const limit = 'client-output-buffer-limit';
      const ignored = 'stop-writes-on-bgsave-error';
      expect(await ask('REPLICAOF NO ONE')).toBe('OK');
      expect(await ask(`CONFIG SET ${ignored} no masterauth secret ${limit}`, 'pubsub 256mb 128mb 60')).toBe('OK');
      expect(await ask(`CONFIG GET ${ignored} masterauth ${limit}`)).toEqual([
        limit,
        'normal 0 0 0 slave 0 0 0 pubsub 268435456 134217728 60',
        ignored,
        'no',
      ]);
      expect(await ask('CONFIG SET min-replicas-to-write 1')).toContain('cannot be ignored safely');
      expect(await ask(`CONFIG SET ${ignored} default ${limit} default`)).toBe('OK');
    });

    test('leave MONITOR without seeing their own command', async (ask) => {
      for (const [line, reply] of [
        ['MONITOR', 'OK'],
        ['RESET', 'RESET'],
        ['PING', 'PONG'],
        ['MONITOR', 'OK'],
        ['QUIT', 'OK'],
      ])
        expect(await ask(line)).toBe(reply);
    });

    test('get a named fused score under that name only', async (ask) => {
      await ask('FT.CREATE i SCHEMA t TEXT v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2');
      await ask('HSET a t kettle v AAAA');
      const reply = await ask(
        'FT.HYBRID i SEARCH kettle VSIM @v $q COMBINE LINEAR 6 ALPHA 0.5 BETA 0.5 YIELD_SCORE_AS mixed PARAMS 2 q AAAA',
      );
      expect(reply).toContainEqual([['__key', 'a', 'mixed', expect.stringMatching(/^[\d.]+$/)]]);
    });

    test('get a score for the query *', async (ask) => {
      await ask('FT.CREATE i SCHEMA t TEXT WEIGHT 4');
      await ask('HSET a t kettle');
      for (const [scorer, score] of [
        ['TFIDF', '0.25'],
        ['BM25STD', '1'],
        ['DISMAX', '1'],
      ])
        expect(await ask(`FT.AGGREGATE i * SCORER ${scorer} ADDSCORES`)).toEqual([1, ['__score', score]]);
      await ask('HSET b other x');
      expect(await ask('FT.SEARCH i * SCORER TFIDF WITHSCORES NOCONTENT')).toEqual([2, 'a', '0.25', 'b', '0']);
    });

    test('sort all rows in a second SORTBY', async (ask) => {
      await ask('FT.CREATE i SCHEMA n NUMERIC SORTABLE');
      for (let n = 0; n < 30; n++) await ask(`HSET k${n} n ${n}`);
      expect(await ask('FT.AGGREGATE i * SORTBY 2 @n ASC SORTBY 2 @n DESC LIMIT 0 1')).toEqual([30, ['n', '29']]);
    });

    test('name the characters that split() strips, and pass an empty parameter', async (ask) => {
      await ask('FT.CREATE i SCHEMA kind TAG t TEXT');
      await ask('HSET a kind tea t kettle');
      expect(await ask('FT.AGGREGATE i * APPLY split("_x_;y_",";","_") AS parts')).toEqual([1, ['parts', ['x', 'y']]]);
      for (const query of ['@kind:{tea}|@kind:{$k}', '-@kind:{$k}', '@kind:{tea}|@t:$k'])
        expect(await ask(`FT.SEARCH i ${query} NOCONTENT DIALECT 2 PARAMS 2 k`, '')).toEqual([1, 'a']);
    });
  });
}
