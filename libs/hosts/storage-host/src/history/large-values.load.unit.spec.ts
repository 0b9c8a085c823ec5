import { restoreIn } from './history-rig.support.spec.js';
import { HOUR, itRestoresAfter, Run } from './large-value-runs.support.spec.js';
import { words } from './large-values.support.spec.js';

function join(run: Run): void {
  run.learn('s3', 1);
  run.write(10);
  run.wait(1_000);
  run.own(['s3', 's1', 's2']);
}

describe('a restore of values of every type and size', () => {
  itRestoresAfter('a move to a new replica', 3, join);
});

describe('a history that begins while collections are renamed', () => {
  it('has all of them on each owner', () => {
    const run = new Run(1, 3);
    const keys = words(200, (i) => [`list${i}`]);
    for (const key of keys) run.one(['rpush', key, key.padEnd(5_000)]);
    run.diskMs = 3;
    run.keep(HOUR);
    for (let step = 0; step < 1_500; step++) {
      const i = (step * 37) % keys.length;
      expect(run.one(['rename', keys[i], `renamed${step}`])).toBe('+OK\r\n');
      keys[i] = `renamed${step}`;
      run.one(['rpush', keys[i], `${step}`]);
      run.bench.time.advance(1);
    }
    run.diskMs = 0;
    for (const owners of [
      ['s1', 's2'],
      ['s2', 's1'],
    ]) {
      run.own(owners);
      run.wait(2_000);
      expect(restoreIn(run.bench, undefined, run.bench.time.wallMs(), { mode: 'dryrun' })).toEqual([0, 0, 200, 0]);
    }
  }, 60_000);
});
