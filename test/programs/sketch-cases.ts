// The sketch APIs of redis-py. Debian's release predates the t-digest commands of Redis 8, so this uses RedisVL's.
import { withRaw } from '../client-cases/target.js';
import { Program } from './program.js';
import { REDISVL_PYTHON } from './redisvl-cases.js';

const LIMIT_MS = 180_000;

export function redisPySketchCases(respPorts: () => readonly number[]): void {
  it(
    'uses cuckoo filters and sketches',
    async () => {
      expect(await withRaw(respPorts()[0], (raw) => raw.run('FLUSHALL'))).toBe('OK');
      const urls = [0, -1].map((gateway) => `redis://127.0.0.1:${respPorts().at(gateway)}`);
      const program = new Program([REDISVL_PYTHON.path, 'sketches_app.py', ...urls], {});
      try {
        expect(await program.result()).toEqual({
          cf: [true, 1, 0, [1, 1], [0, 1], 1, 0, [1, 0], 3, 2],
          cms: [true, true, [3], true, [21, 0], 21],
          topk: [true, [null, null, null], ['a'], [0, 1], [5], ['c', 5, 'b', 2], 0.9],
          tdigest: [true, 'OK', 'OK', 1, 4.5, 2.5, [1, 3], [0.5], [-1, 2], [1], [2], [4.5], 'OK', 300],
        });
      } finally {
        await program.stop();
      }
    },
    LIMIT_MS,
  );
}
