import { decideGathering, REFUSALS } from './queue-choice.js';

const crossing = (prefix, count, queueShare, commands = 4) => {
  const withQueue = count * queueShare;
  return {
    prefix,
    hasTags: false,
    count,
    commands: commands * count,
    withQueue,
    withSameQueue: withQueue,
    withSameKeys: 0,
    withKnownQueue: 0,
  };
};
const queue = (prefix, count = 100) => crossing(prefix, count, 1);
const set = (prefix, withSameKeys = 100) => ({ ...crossing(prefix, 100, 0), withSameKeys });
const plain = (prefix, others, pops = 0, grouped = 0) => ({ prefix, others, pops, grouped });
const FIRST_JOB = [{ ...queue('shop:mail:', 1), withKnownQueue: 1 }];
const SHOP = [queue('shop:mail:')];
const SIBLINGS = [queue('app:mail:'), queue('app:video:')];

/** Returns the chosen prefixes, or the reason of the first refusal. */
function decide({ crossings = SHOP, plain = [], costs = {}, ...more }) {
  const measurements = new Map();
  const lists = { own: ['bull:'], gathered: [], declined: [], freePrefixes: 8 };
  const facts = {
    traffic: { crossings, plain },
    obstacles: {},
    fixedPauseMs: 200,
    measurements,
    mayMeasure: true,
    ...lists,
    ...more,
  };
  for (;;) {
    const { toMeasure, chosen, refused } = decideGathering(facts);
    if (toMeasure === undefined) return chosen.size > 0 ? [...chosen.keys()] : [...refused.values()].at(0);
    measurements.set(toMeasure, costs[toMeasure] ?? { copyMs: 10, keys: 10 });
  }
}

it.each([
  ['BullMQ', {}, ['shop:mail:']],
  ['Sidekiq', { crossings: [queue('queue')], plain: [plain('queue:', 0, 900)] }, ['queue']],
  ['Celery', { crossings: [queue('unacked')], plain: [plain('celery', 100, 100)] }, ['unacked']],
  [
    'RQ',
    { crossings: [crossing('rq:', 90, 0.7, 6), crossing('rq:job:', 30, 0)], plain: [plain('rq:job:', 300)] },
    ['rq:'],
  ],
  ['two programs at once', { crossings: [...SHOP, queue('queue')] }, ['shop:mail:', 'queue']],
  ['sibling queues', { crossings: SIBLINGS }, ['app:']],
  ['numbered siblings that are rare alone', { crossings: [1, 2, 3].map((i) => queue(`app:q${i}:`, 20)) }, ['app:']],
  ['the sibling of a gathered queue', { gathered: ['shop:pdf:'], plain: [plain('shop:pdf:', 900)] }, ['shop:']],
  ['siblings beside a cache', { crossings: SIBLINGS, plain: [plain('app:cache:', 50)] }, ['app:mail:', 'app:video:']],
  [
    'queues beside a cache with transactions',
    { crossings: [queue('app:jobs:'), crossing('app:cache:', 90, 0)] },
    ['app:jobs:'],
  ],
  [
    'siblings of which one is large',
    { crossings: SIBLINGS, costs: { 'app:': { copyMs: 300 }, 'app:mail:': { copyMs: 300 } } },
    ['app:video:'],
  ],
  ['siblings of which one was removed', { crossings: SIBLINGS, declined: ['app:mail:'] }, ['app:video:']],
  ['siblings beside a prefix of the operator', { crossings: SIBLINGS, own: ['app:pdf:'] }, ['app:mail:', 'app:video:']],
  [
    'queues that are too large together',
    { crossings: [...SHOP, queue('queue')], costs: { queue: { copyMs: 295 } } },
    ['shop:mail:'],
  ],
  [
    'siblings beside transactions in one partition',
    { crossings: SIBLINGS, plain: [plain('app:rl:', 0, 0, 900)] },
    ['app:mail:', 'app:video:'],
  ],
  [
    'siblings of which more are starting',
    { crossings: SIBLINGS, plain: [...'abc'].map((name) => plain(`app:${name}:`, 5)) },
    ['app:'],
  ],
  ['a small set', { crossings: [set('b_api_')] }, ['b_api_']],
  ['sibling sets', { crossings: [set('b_api_'), set('b_mail_')] }, ['b_']],
  ['a set beside a queue', { crossings: [queue('app:jobs:'), set('app:limit:')] }, ['app:jobs:', 'app:limit:']],
  ['a set whose keys are also read', { crossings: [set('lim:')], plain: [plain('lim:day:', 200, 0, 400)] }, ['lim:']],
  [
    'a set in the namespace of a cache',
    { crossings: [set('app:')], plain: [plain('app:page:', 200)] },
    REFUSALS.otherTraffic,
  ],
  ['a set that is mostly read', { crossings: [set('app:')], plain: [plain('app:', 401)] }, REFUSALS.plain],
  ['a set that keeps growing', { crossings: [set('app:', 89)] }, REFUSALS.noReuse],
  [
    'a set among many other keys',
    { crossings: [set('app:')], costs: { 'app:': { copyMs: 30, keys: 1_001 } } },
    REFUSALS.largeSet,
  ],
  ['a queue of many keys', { costs: { 'shop:mail:': { copyMs: 30, keys: 1_001 } } }, ['shop:mail:']],
  ['a queue after the last measurement', { mayMeasure: false }, REFUSALS.unmeasured],
  ['a rare queue', { crossings: [queue('shop:mail:', 39)] }, undefined],
  ['a cache with tag sets', { crossings: [crossing('zc:', 900, 0)] }, REFUSALS.noReuse],
  ['a cache that sometimes logs to a list', { crossings: [crossing('zc:', 900, 0.1)] }, REFUSALS.noReuse],
  ['unrelated keys', { crossings: [queue('')] }, REFUSALS.wholeStore],
  ['a ranking that is mostly read', { plain: [plain('shop:mail:', 401)] }, REFUSALS.plain],
  ['a removed parent', { declined: ['shop:'] }, REFUSALS.declined],
  ['a store without a free prefix', { freePrefixes: 0 }, REFUSALS.full],
  ['a large queue', { costs: { 'shop:mail:': { copyMs: 300 } } }, REFUSALS.pause],
  ['copies that do not fit', { costs: { 'shop:mail:': 'the keys do not fit' } }, 'the keys do not fit'],
  ['an owner that is down', { ownerFault: 's1 is down' }, 's1 is down'],
  ['the first job of a known queue', { crossings: FIRST_JOB }, undefined],
  ['that job with a history', { crossings: FIRST_JOB, hasHistory: true }, ['shop:mail:']],
  ['a rare unknown queue with a history', { crossings: [queue('shop:mail:', 39)], hasHistory: true }, undefined],
  ['an old queue with a history', { hasHistory: true, costs: { 'shop:mail:': REFUSALS.history } }, REFUSALS.history],
  ['a set with a history', { crossings: [set('b_api_')], hasHistory: true }, REFUSALS.history],
  ...['off', 'clusterPorts', 'pressure', 'restore', 'backup', 'resting'].map((name) => [
    `the obstacle ${name}`,
    { obstacles: { [name]: true } },
    REFUSALS[name],
  ]),
])('decides about %s', (_, facts, expected) => expect(decide(facts)).toEqual(expected));
