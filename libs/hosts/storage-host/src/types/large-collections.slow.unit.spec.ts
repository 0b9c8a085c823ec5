// The work that a large collection causes in one turn is bounded, however it ends and whatever interrupts its copy.
import { groupOf } from '#libs/durability/replication';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { MIB } from '../storage-bench.support.spec.js';
import { elementOf, PARTITION } from './collections.support.spec.js';
import { CHUNK_BYTES, CONTRACT_TYPES, ContractRig, NODES } from './contract-rig.support.spec.js';

const [HASH] = CONTRACT_TYPES;
const ELEMENTS = explorationSize({ short: 8_000, long: 1_000_000 });
const GROUP = groupOf(PARTITION, 3);

/** Adds elements in a node's memory, without events. */
function grow(rig, node, elements) {
  const entry = rig.entry(node);
  const element = elementOf('....', 'v'.repeat(200), 0);
  const view = new DataView(element.keyBuffer.buffer, element.keyBuffer.byteOffset);
  for (let i = 0; i < elements; i++) {
    view.setUint32(0, i);
    rig.collections(node).hashes.put(entry, element);
  }
}

function linkTo(rig, node) {
  const { link } = rig.host('s1').replication.links.links.get(node);
  rig.waitUntil(() => link.hasCaughtUp(GROUP));
  return link;
}

/** Runs `action` once, after the third chunk of a transfer. */
function interrupt(rig, action) {
  let chunks = 0;
  rig.bench.network.rule = ({ payload }) => {
    if (payload.length >= CHUNK_BYTES && ++chunks === 3) action();
    return 'deliver';
  };
  return () => chunks >= 3;
}

describe(`a collection of ${ELEMENTS} elements`, () => {
  it.each([
    ['deleted', (key) => ['del', key]],
    ['expired', (key) => ['pexpire', key, '10']],
    ['overwritten', (key) => ['set', key, 'text']],
    ['flushed', () => ({ command: ['flushall'], partition: PARTITION })],
  ])(
    'is freed in steps of about 1 MiB when it is %s',
    (_how, commandOf) => {
      const rig = new ContractRig(HASH, 200, ['s1'], { memoryLimitBytes: 512 * MIB });
      grow(rig, 's1', ELEMENTS);
      const { time, network } = rig.bench;
      const collections = rig.collections('s1');
      const usedBytes = [collections.usedBytes];
      time.afterEach = () => {
        network.settle();
        usedBytes.push(collections.usedBytes);
      };
      rig.run(commandOf(rig.key));
      expect(collections.usedBytes).toBe(usedBytes[0]);
      time.advance(200);
      expect(collections.usedBytes).toBe(0);
      const steps = usedBytes.slice(1).map((bytes, i) => usedBytes[i] - bytes);
      expect(steps.reduce((most, bytes) => Math.max(most, bytes))).toBeLessThan(1.5 * MIB);
    },
    120_000,
  );
});

describe('the eviction of a large collection', () => {
  it('spares other entries, whose memory is no longer needed', () => {
    const rig = new ContractRig(HASH, 800, ['s1'], { policy: 'lru', memoryLimitBytes: 2 * MIB });
    for (const name of 'abcd') rig.fill(`{${rig.key}}${name}`);
    for (let i = 0; rig.entry('s1').isPresent; i++) rig.run(['set', `{${rig.key}}${i}`, 'x'.repeat(10_000)]);
    rig.bench.time.advance(200);
    expect(rig.host('s1').statistics.evicted).toBe(1);
  });
});

describe('the repair of a large collection', () => {
  function corrupted(node) {
    const rig = new ContractRig(HASH, 1_500, NODES, { replicas: 3 });
    const link = linkTo(rig, 's2');
    const cursor = rig.collections(node).cursor();
    cursor.open(rig.entry(node), 1_499);
    cursor.element.valueBuffer[cursor.element.valueOffset + 100] ^= 1;
    const { repair, statistics } = rig.host('s1');
    const { events } = statistics;
    const readBytes = [0];
    rig.bench.network.rule = () => {
      readBytes.push(repair['own'].bytes);
      return 'deliver';
    };
    repair.begin(undefined);
    rig.waitUntil(() => !repair.report.isRunning && link.hasCaughtUp(GROUP));
    expect(Math.max(...readBytes.slice(1).map((bytes, i) => bytes - readBytes[i]))).toBeLessThan(300_000);
    expect(statistics.events).toBe(events);
    return { rig, figures: repair.report.figures };
  }

  it('reads all of it in bounded steps, and heals a replica with a snapshot', () => {
    const { rig, figures } = corrupted('s2');
    expect(figures).toMatchObject({ different: 1, healed: 1, skippedShards: 0 });
    expect(rig.state('s2')).toBe(rig.state('s1'));
  });

  it('reports a primary that differs from its replicas, and leaves them unchanged', () => {
    const { rig, figures } = corrupted('s1');
    expect(figures).toMatchObject({ different: 1, healed: 0, unhealed: 1 });
    expect(rig.state('s2')).toBe(rig.state('s3'));
    expect(rig.state('s2')).not.toBe(rig.state('s1'));
  });
});

describe('the snapshot of a large collection', () => {
  const fields = Array.from({ length: 300 }, (_, i) => [`new${i}`, 'v']).flat();

  it.each([
    ['deleted', (key) => [['del', key]]],
    ['overwritten', (key) => [['set', key, 'text']]],
    ['flushed', () => [{ command: ['flushall'], partition: PARTITION }]],
    [
      'created again',
      (key) => [
        ['del', key],
        ['hset', key, ...fields],
        ['hset', key, 'a', 'b'],
      ],
    ],
    [
      'renamed and renamed back',
      (key) => [
        ['rename', key, `{${key}}2`],
        ['rename', `{${key}}2`, key],
        ['hdel', key, 'f1'],
      ],
    ],
    [
      'changed and then given an expiry',
      (key) => [
        ['hdel', key, 'f1'],
        ['expire', key, '1000'],
      ],
    ],
  ])('ends with the current state if the key is %s meanwhile', (_how, commandsOf) => {
    const rig = new ContractRig(HASH, 200, NODES, { replicas: 3 });
    const link = linkTo(rig, 's2');
    const gateway = rig.bench.gateway('s1', 1, 'other');
    const wasInterrupted = interrupt(rig, () => gateway.post(...commandsOf(rig.key)));
    link.resendSnapshot(GROUP);
    rig.waitUntil(() => wasInterrupted() && link.hasCaughtUp(GROUP));
    const typeOrState = (node) => (rig.entry(node).type === 0 ? 'string' : rig.state(node));
    expect(typeOrState('s2')).toBe(typeOrState('s1'));
    expect([rig.collections('s1').frozenCount, link['catchUp'].snapshotsBegun]).toEqual([0, 1]);
  });

  it('starts again if its frozen view is lost', () => {
    const rig = new ContractRig(HASH, 200, NODES, { replicas: 3 });
    const link = linkTo(rig, 's2');
    const wasInterrupted = interrupt(rig, () => rig.collections('s1')['memory'].onExhausted());
    link.resendSnapshot(GROUP);
    rig.waitUntil(() => wasInterrupted() && link.hasCaughtUp(GROUP));
    expect(rig.state('s2')).toBe(rig.state('s1'));
  });

  it('releases its frozen view when the move is cancelled', () => {
    const rig = new ContractRig(HASH, 200, ['s1', 's2']);
    interrupt(rig, () => rig.bench.kill('s2'));
    rig.bench.plan(PARTITION, { movingTo: 's2', moveId: 77 });
    rig.bench.publishTable();
    expect(rig.collections('s1').frozenCount).toBe(1);
    rig.bench.plan(PARTITION, { movingTo: undefined });
    rig.bench.publishTable();
    expect(rig.collections('s1').frozenCount).toBe(0);
  });
});
