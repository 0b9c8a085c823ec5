/** The traces of the commands that a gateway runs as other commands or operations. */
import { hexText } from '#libs/foundation/kernel';
import { encodeCommand } from '#libs/protocol/resp';
import { manyKeys } from '../whole-stack.support.spec.js';
import { MAX_TRACED_STEPS } from './local-traces.js';
import { tracedCluster } from './traced-cluster.support.spec.js';

const HEADER = `00-${'a'.repeat(32)}-${'b'.repeat(16)}`;
const PARTITIONS = 64;
const RESTORE = '-1000 MATCH * DRYRUN';

describe('a command with steps', () => {
  const { cluster, client, telemetry, spans, named, treeOf } = tracedCluster({ partitionCount: PARTITIONS });
  const traceIds = (): string[] => [...new Set(spans.map(({ context }) => hexText(context.traceId)))];
  const stepsOf = (name: string): string[] =>
    treeOf(named(name))
      .filter((line) => /^ {2}\S/.test(line))
      .map((line) => line.trim());
  const run = (...commands: string[]): string => {
    const reply = client.call(...commands);
    cluster.advance(500);
    return reply + client.socket.take();
  };

  beforeAll(() => {
    run('STORE ALTER default HISTORY 1h CHANGES keys', 'FT.CREATE idx PREFIX 1 doc: SCHEMA t TEXT');
    run(...manyKeys(20).map((key) => `HSET doc:${key} t hello`));
    cluster.advance(3_000);
  });
  beforeEach(() => {
    telemetry.isSampling = false;
    spans.length = 0;
  });

  const WITH_COMMANDS = [
    ['FT.SEARCH', 'idx hello', 'HC.SEARCH'],
    ['FT.AGGREGATE', 'idx * GROUPBY 0 REDUCE COUNT 0', 'HC.SEARCH'],
    ['FT.INFO', 'idx', 'HC.SEARCH'],
    ['HSTATS', 'default', 'HC.STOREREPORT'],
    ['STORE INFO', 'default', 'HC.STOREREPORT'],
    ['BGSAVE', 'SCHEDULE', 'HC.CHECKPOINT'],
    ['SAVE', '', 'HC.SAVE'],
    ['RESTORE-TO', RESTORE, 'HC.RESTOREEX'],
    ['MIGRATE', '127.0.0.1 1 doc:key:1 0 100', 'DUMP'],
  ];

  it.each(WITH_COMMANDS)('is one trace if it is sampled: %s', (name, rest, step) => {
    telemetry.isSampling = true;
    run(`${name} ${rest}`.trim());
    expect(treeOf(named(name))).toHaveLength(spans.length);
    expect(treeOf(named(name)).map((line) => line.trim())).toEqual(expect.arrayContaining([step, 'storage.execute']));
    expect(spans.filter(({ kind }) => kind === 'server')).toEqual([named(name)]);
    expect(spans.filter(({ isEnded }) => !isEnded)).toEqual([]);
  });

  it.each(WITH_COMMANDS)('follows the decision of TRACEPARENT: %s', (name, rest, step) => {
    telemetry.isSampling = true;
    run(`TRACEPARENT ${HEADER}-00 ${name} ${rest}`.trim());
    expect(spans.filter(({ attributes }) => attributes['hypercache.slow'] !== true)).toEqual([]);
    spans.length = 0;
    run(`TRACEPARENT ${HEADER}-01 ${name} ${rest}`.trim());
    expect([traceIds(), named(step).isEnded]).toEqual([['a'.repeat(32)], true]);
  });

  it.each([
    ['INFO', 'INFO memory'],
    ['MEMORY STATS', 'MEMORY STATS'],
    ['WAIT', 'WAIT 1 100'],
    ['WATCH', 'WATCH k'],
  ])('has the operations that it sends itself below it: %s', (name, command) => {
    run('SET k v', `TRACEPARENT ${HEADER}-01 ${command}`, 'UNWATCH');
    expect(new Set(stepsOf(name))).toEqual(new Set(['storage.operation']));
  });

  it('asks the sampler only once, and not for a caller that has decided against a trace', () => {
    let questions = 0;
    telemetry.shouldSample = () => ++questions < 0;
    try {
      run('FT.SEARCH idx hello', 'INFO memory');
      const options = { store: 'default', database: 0, isUnsampled: true };
      cluster.gateways.get('g1')?.execute(encodeCommand(['HSTATS', 'default']), options, () => undefined);
      cluster.advance(10);
    } finally {
      Reflect.deleteProperty(telemetry, 'shouldSample');
    }
    expect([questions, spans]).toEqual([1, []]);
  });

  it('gets no trace for a slow step if its caller only observes the cluster', () => {
    const options = { store: 'default', database: 0, isUnsampled: true, isObserver: true };
    cluster.network.rule = ({ subject }) => (subject.includes('.op.') ? 'keep' : 'deliver');
    cluster.gateways.get('g1')?.execute(encodeCommand(['HSTATS', 'default']), options, () => undefined);
    cluster.advance(100);
    cluster.network.release();
    expect(spans).toEqual([]);
  });

  it('keeps its trace through a change of the cluster and a read of the feed', () => {
    run(`TRACEPARENT ${HEADER}-01 XGROUP CREATE __changes__:default g $`);
    expect([traceIds().length, stepsOf('XGROUP CREATE')]).toEqual([1, ['cluster.change', 'HC.SET']]);
  });

  it('gives the batches of a cursor to the command that reads them', () => {
    const [, cursor] = /:(\d+)\r\n$/.exec(run('FT.AGGREGATE idx * LOAD 1 t WITHCURSOR COUNT 1'))!;
    telemetry.isSampling = true;
    run(`FT.CURSOR READ idx ${cursor} COUNT 100`, 'FT.SEARCH idx hello');
    expect(spans.filter(({ parent }) => parent === undefined).map(({ name }) => name)).not.toContain('HC.SEARCH');
  });

  it('is below the EXEC that dequeues it', () => {
    run('MULTI', 'SET k v', 'HSTATS default', 'PING', `TRACEPARENT ${HEADER}-01 EXEC`);
    expect([stepsOf('EXEC').at(-1), stepsOf('HSTATS')]).toEqual(['HSTATS', ['HC.STOREREPORT']]);
  });

  it('traces a bounded number of them, and counts the others', () => {
    run(`TRACEPARENT ${HEADER}-01 RESTORE-TO ${RESTORE}`);
    expect(stepsOf('RESTORE-TO')).toHaveLength(MAX_TRACED_STEPS);
    expect(named('RESTORE-TO').attributes['hypercache.untraced_steps']).toBe(2 * PARTITIONS - MAX_TRACED_STEPS);
  });

  it('has the removal of the indexes below a flush', () => {
    run(`TRACEPARENT ${HEADER}-01 FLUSHALL`);
    // The audit event is sent after the reply, in a trace of its own.
    expect([traceIds().length, stepsOf('FLUSHALL').at(-1)]).toEqual([2, 'cluster.change']);
  });
});
