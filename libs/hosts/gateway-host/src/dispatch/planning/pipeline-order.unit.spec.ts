// The table of "Pipeline order" in docs/internals/architecture.md. No reply arrives while a case is checked.
import { sharedRig } from '../../transactions/coordinator-rig.support.spec.js';

const fresh = sharedRig({ store: { consistency: 'quorum' } });
const SCRIPT = "return(redis.call('GET',ARGV[1]))";

/** A, B and C stand for keys of different primaries. `before` has ended when the pipeline is sent. */
function send(pipeline: string, before = '') {
  const rig = fresh();
  const client = rig.cluster.client();
  const linesOf = (text: string) => text.replace(/\b[ABC]\b/g, (name) => rig.keys['ABC'.indexOf(name)]).split('; ');
  if (before !== '') client.call(...linesOf(before));
  const lines = linesOf(pipeline);
  const { totalCommands } = client.session;
  client.post(...lines);
  return {
    rig,
    client,
    linesOf,
    session: client.session,
    waiting: lines.length - (client.session.totalCommands - totalCommands),
  };
}

/** After this pipeline, the connection records its keys. */
const RECORDS_KEYS = 'GET C; DEL A B';

describe('the last command of a pipeline', () => {
  it.each([
    ['starts', 'SET A 1; GET A; SET B 1', ''],
    ['starts', 'GET A; PING', ''],
    ['starts', 'SET A 1; PUBLISH news 1', ''],
    ['waits', 'SET A 1; DBSIZE', ''],
    ['waits', 'GET A; SET A 1', ''],
    ['waits', 'GET A; CONSISTENCY ONE SET A 1', ''],
    ['waits', 'GET A; MULTI', ''],
    ['starts', 'GET A; MSET A 1 B 1', ''],
    ['starts', 'MGET A B; MGET A C', ''],
    ['starts', 'MGET A B; GET C', ''],
    ['waits', 'MGET A B; GET A', ''],
    ['starts', 'MSET A 1 B 1; RENAME A C; MULTI', ''],
    ['waits', 'MSET A 1 B 1; GET C', ''],
    ['starts', 'GET C; DEL A B; GET C', RECORDS_KEYS],
    ['waits', 'DEL A B; GET A', RECORDS_KEYS],
    ['waits', 'GET C; DEL A B; SET C 1', RECORDS_KEYS],
    ['waits', `SET A 1; PUBLISH news 1; EVAL ${SCRIPT} 1 A A`, ''],
    ['waits', `EVAL ${SCRIPT} 1 A A; GET B`, ''],
    ['starts', 'SUBSCRIBE one; PSUBSCRIBE two', ''],
  ])('%s in %s', (expected, pipeline, before) => {
    expect(send(pipeline, before).waiting).toBe(expected === 'waits' ? 1 : 0);
  });
});

describe('a schedule', () => {
  const mayUse = ({ rig, session }) =>
    rig.keys.map((key) => session.schedule.mayUse({ count: 1, partitions: [rig.partitionOf(key)] }));

  it.each([
    ['PING', [false, false, false]],
    ['SET A 1; GET B', [true, true, false]],
    ['DEL A C', [true, false, true]],
    ['SET A 1; CONSISTENCY ALL GET B', [true, true, false]],
    ['SET A 1; MULTI; SET A 2; EXEC', [true, true, true]],
    ['CLIENT REPLY OFF; SET A 1', [true, true, true]],
  ])('knows the partitions that may be in use after %s', (pipeline, expected) => {
    const { rig, session, client, linesOf } = send('SET A 0');
    expect(mayUse({ rig, session })).toEqual([true, true, true]);
    rig.cluster.network.settle();
    client.post(...linesOf(pipeline));
    expect(mayUse({ rig, session })).toEqual(expected);
  });
});
