// Sketches on three storage nodes with three replicas and history. The keys are in different partitions.
import { pipelineRig } from './pipeline-rig.support.spec.js';

const range = (count: number, make) => Array.from({ length: count }, (_, i) => make(i));
const TYPES = {
  cuckoo: { create: 'cf.reserve @ 64', add: (key, items) => ['cf.insert', key, 'items', ...items] },
  cms: { create: 'cms.initbydim @ 500 7', add: (key, items) => ['cms.incrby', key, ...items.flatMap((i) => [i, '1'])] },
  topk: { create: 'topk.reserve @ 5', add: (key, items) => ['topk.add', key, ...items] },
  tdigest: { create: 'tdigest.create @ compression 20', add: (key, items) => ['tdigest.add', key, ...items] },
};
const KEYS = ['a', 'b', 'c'];

let rig: ReturnType<typeof pipelineRig>;
beforeAll(() => void (rig = pipelineRig('cluster', 'history')));

function create(type: keyof typeof TYPES): void {
  const { create: line, add } = TYPES[type];
  rig.run(`del ${KEYS.join(' ')}`);
  for (const [i, key] of KEYS.entries())
    rig.run(
      line.replace('@', key),
      add(
        key,
        range(200, (n) => `${100 * i + (n % 100)}`),
      ),
    );
}
const dumps = () => rig.run(...KEYS.map((key) => `dump ${key}`));

it('count-min sketches merge across partitions', () => {
  create('cms');
  expect(rig.run('cms.merge a 3 a b c weights 1 2 3', 'cms.query a 0 100 200', 'cms.merge a 2 b none')).toEqual([
    'OK',
    [2, 4, 6],
    '-CMS: key does not exist',
  ]);
});

it('t-digests merge across partitions, also in a transaction and in a script', () => {
  create('tdigest');
  const state = () => rig.run('tdigest.min a', 'tdigest.max a', 'tdigest.rank a inf');
  expect([rig.run('tdigest.merge a 2 b c'), state()]).toEqual([['OK'], ['0', '299', [600]]]);
  rig.run('multi', 'tdigest.add b 1000', 'tdigest.merge a 1 b override', 'exec');
  expect(state()).toEqual(['100', '1000', [201]]);
  rig.run(['eval', "return redis.call('tdigest.merge', KEYS[1], 1, KEYS[2])", '2', 'a', 'c']);
  expect(state()).toEqual(['100', '1000', [401]]);
});

it.each(Object.keys(TYPES))('UNDO takes back a transaction on %s keys', (type) => {
  create(type);
  const before = dumps();
  rig.cluster.advance(3_000);
  const items = range(300, (i) => `${i % 7}`.repeat(1 + (i % 11)));
  rig.run('multi', ...KEYS.map((key) => TYPES[type].add(key, items)), 'exec');
  expect(dumps().filter((dump, i) => dump === before[i])).toEqual([]);
  rig.cluster.advance(500);
  rig.run('undo from -2s match *');
  expect(dumps()).toEqual(before);
});

it('each type has its ACL category', () => {
  const [categories, ...commands] = rig.run('acl cat', ...Object.keys(TYPES).map((type) => `acl cat ${type}`));
  expect(categories).toEqual(expect.arrayContaining(Object.keys(TYPES)));
  expect(commands.map((names) => names.length)).toEqual([14, 8, 9, 14]);
});
