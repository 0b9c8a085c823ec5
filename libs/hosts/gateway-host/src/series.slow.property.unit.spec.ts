// Time series and their compactions against a plain model.
import fc from 'fast-check';
import { explorationSize } from '../../../../test/support/long-run.js';
import { pipelineRig } from './pipeline-rig.support.spec.js';
import { aggregate, AGGREGATORS, expectClose, ModelSeries, samplesOf } from './series-model.support.spec.js';

const POLICIES = ['block', 'first', 'last', 'min', 'max', 'sum'];
const text = (value: number): string => (Object.is(value, -0) ? '-0' : String(value));

/** Returns a function that draws an integer below a bound. */
function drawing(seed: number): (bound: number) => number {
  return (bound) => Math.floor(((seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0) / 2 ** 32) * bound);
}

function check(runs: { short: number; long: number }, body: (draw: (bound: number) => number) => void): void {
  fc.assert(
    fc.property(fc.noBias(fc.nat()), (seed) => body(drawing(seed))),
    { numRuns: explorationSize(runs), endOnFailure: true },
  );
}

/** Most values need nine bytes, so that few samples fill many chunks. */
function valueFrom(draw): number {
  return [draw(100), draw(1000) / 10, Number.NaN][draw(12)] ?? Math.sqrt(draw(1e6)) - 500;
}

/** Changes the model, and returns the command that does the same, with its reply or `error`. */
function changeOf(model: ModelSeries, key: string, draw): { words: string[]; reply: unknown } {
  const { lastTime, retentionMs } = model;
  const kind = draw(40);
  const earlier = Math.max(0, lastTime - draw(draw(2) === 0 ? 30 : 2000));
  if (kind === 0) {
    // Removing the newest sample moves the retention back over samples that may or may not have been trimmed.
    const from = retentionMs === 0 ? earlier : Math.max(earlier, lastTime - retentionMs);
    const to = Math.max(
      0,
      Math.min(from + draw(draw(4) === 0 ? 900 : 40), retentionMs === 0 ? Infinity : lastTime - 1),
    );
    return { words: ['TS.DEL', key, `${from}`, `${to}`], reply: model.remove(from, to) };
  }
  const time = kind < 8 ? earlier : lastTime + (kind < 30 ? 10 : draw(kind === 39 ? 400 : 12));
  const [value, policy] = [valueFrom(draw), POLICIES[draw(POLICIES.length)]];
  const reply = model.add(time, value, policy) ? time : 'error';
  return { words: ['TS.ADD', key, `${time}`, text(value), 'ON_DUPLICATE', policy], reply };
}

const shown = (reply: unknown): unknown => (String(reply).startsWith('-ERR TSDB') ? 'error' : reply);

describe('one series', () => {
  let rig: ReturnType<typeof pipelineRig>;
  beforeAll(() => void (rig = pipelineRig('standalone', 'plain')));

  it('returns every timestamp and value exactly, also after DUMP and RESTORE', () => {
    const values = fc.oneof(
      fc.double({ noDefaultInfinity: true }),
      fc.tuple(fc.integer(), fc.nat(11)).map(([digits, decimals]) => digits / 10 ** decimals),
      fc.constantFrom(0, -0, 1, 1.5, Number.NaN, 2 ** 50, -(2 ** 50) + 1, 2 ** 53),
    );
    const gaps = fc.oneof(fc.constant(1000), fc.integer({ min: 1, max: 300 }), fc.constant(2 ** 44));
    fc.assert(
      fc.property(fc.array(fc.tuple(gaps, values), { maxLength: 250, size: 'max' }), (steps) => {
        let time = -1;
        const samples = steps.map(([gap, value]) => [(time += gap), value]);
        rig.run('DEL s copy', 'TS.CREATE s', ...samples.map(([at, value]) => `TS.ADD s ${at} ${text(value)}`));
        rig.run(['RESTORE', 'copy', '0', Buffer.from(rig.run('DUMP s')[0], 'latin1')]);
        const [own, copied] = rig.run('TS.RANGE s - +', 'TS.REVRANGE copy - +').map(samplesOf);
        expect([own, copied.toReversed()]).toEqual([samples, samples]);
      }),
      { numRuns: explorationSize({ short: 15, long: 1000 }) },
    );
  });

  it('follows the model through late samples, removals and its retention, with every aggregator', () =>
    check({ short: 8, long: 400 }, (draw) => {
      const model = new ModelSeries([0, 0, 700, 2500][draw(4)]);
      rig.run('DEL s', `TS.CREATE s RETENTION ${model.retentionMs}`);
      const changes = Array.from({ length: 100 + draw(700) }, () => changeOf(model, 's', draw));
      expect(rig.run(...changes.map(({ words }) => words)).map(shown)).toEqual(changes.map(({ reply }) => reply));
      const { samples, lastTime } = model;
      const [all, info] = rig.run('TS.RANGE s - +', 'TS.INFO s');
      expect(samplesOf(all)).toEqual(samples);
      expect([info[1], info[5], info[7]]).toEqual([samples.length, samples[0]?.[0] ?? 0, lastTime]);
      for (const aggregator of AGGREGATORS) {
        const from = draw(2) * draw(lastTime);
        const buckets = { aggregator, bucketMs: 5 + draw(90), alignment: draw(500), from, to: from + draw(3000) };
        const [isEmptyShown, isReversed, count] = [draw(2) === 0, draw(2) === 0, 1 + draw(120)];
        const [mode, share] = [
          ['-', 0],
          ['~', 0.5],
          ['+', 1],
        ][draw(3)];
        const rows = aggregate(samples, { ...buckets, isEmptyShown }).map(([start, value]) => [
          Math.max(0, start + Math.floor(share * buckets.bucketMs)),
          value,
        ]);
        const [reply] = rig.run(
          `TS.${isReversed ? 'REV' : ''}RANGE s ${from} ${buckets.to} COUNT ${count} ALIGN ${buckets.alignment} ` +
            `AGGREGATION ${aggregator} ${buckets.bucketMs} BUCKETTIMESTAMP ${mode}${isEmptyShown ? ' EMPTY' : ''}`,
        );
        expectClose(samplesOf(reply), (isReversed ? rows.toReversed() : rows).slice(0, count));
      }
    }));
});

describe.each(['standalone', 'cluster'] as const)('compactions on a %s server', (mode) => {
  const RUNS_ALL = `local replies = {} for i, line in ipairs(ARGV) do local words = {} for word in line:gmatch('%S+') do
    words[#words + 1] = word end replies[i] = redis.pcall(unpack(words)) end return replies`;

  it('hold exactly the closed buckets, however the samples arrive', () => {
    const rig = pipelineRig(mode, 'plain', true);
    const ways = [
      (commands) => rig.run(...commands),
      (commands) => rig.run('MULTI', ...commands, 'EXEC').at(-1),
      (commands) =>
        rig
          .run('MULTI', 'GET other', ...commands, 'EXEC')
          .at(-1)
          .slice(1),
      (commands) => rig.run(['EVAL', RUNS_ALL, '1', 's', ...commands.map((words) => words.join(' '))])[0],
    ];
    let nextAggregator = 0;
    check({ short: 5, long: 200 }, (draw) => {
      const model = new ModelSeries([0, 0, 60, 700][draw(4)]);
      const rules = ['{s}near', 'far', 'further'].map((key) => {
        const aggregator = AGGREGATORS[nextAggregator++ % AGGREGATORS.length];
        return { key, aggregator, bucketMs: 40 + draw(300), alignment: draw(100) };
      });
      rig.run('FLUSHALL', `TS.CREATE s RETENTION ${model.retentionMs}`);
      for (const { key, aggregator, bucketMs, alignment } of rules) {
        const rule = `TS.CREATERULE s ${key} AGGREGATION ${aggregator} ${bucketMs} ${alignment}`;
        expect(rig.run(`TS.CREATE ${key}`, rule)).toEqual(['OK', 'OK']);
      }
      for (let round = 0; round < 8; round++) {
        const changes = Array.from({ length: 1 + draw(40) }, () => changeOf(model, 's', draw));
        const replies = ways[round % ways.length](changes.map(({ words }) => words));
        expect(replies.map(shown)).toEqual(changes.map(({ reply }) => reply));
        for (const rule of rules) {
          const [closed, latest] = rig
            .run(`TS.RANGE ${rule.key} - +`, `TS.RANGE ${rule.key} - + LATEST`)
            .map(samplesOf);
          const buckets = aggregate(model.all, rule);
          const clamped = (rows) => rows.map(([start, value]) => [Math.max(0, start), value]);
          expectClose(closed, clamped(buckets.filter(([start]) => start + rule.bucketMs <= model.lastTime)));
          expectClose(latest, clamped(buckets));
        }
      }
    });
  });
});
