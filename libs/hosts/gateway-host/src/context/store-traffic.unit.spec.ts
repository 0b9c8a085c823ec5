import { GatewayStatistics } from './statistics.js';
import { MAX_STORE_LABELS } from './store-traffic.js';

const STORES = Array.from({ length: MAX_STORE_LABELS + 3 }, (_, id) => ({ id, name: id === 0 ? 'default' : `s${id}` }));
const clientOf = (storeId: number, ownStore?: string) => ({
  storeId,
  authenticated: true,
  permissions: { ownStore },
  isListed: true,
});

it('bounds the labels, and lets no series decrease when stores are dropped', () => {
  const statistics = new GatewayStatistics(1, 0);
  const { traffic } = statistics;
  const requests = () => Object.fromEntries([...traffic.totals('requests')].map(([label, [count]]) => [label, count]));
  traffic.follow(STORES);
  for (const { id, name } of STORES)
    for (const client of [clientOf(id), clientOf(id, name)]) statistics.countRequest(client, 0);
  expect(Object.keys(requests())).toHaveLength(MAX_STORE_LABELS + 2);
  for (const counts of [requests(), Object.fromEntries(traffic.connections())])
    expect(counts).toMatchObject({ '': 2, s1: 2, '(other)': 4 });

  traffic.follow([...STORES.slice(2, -1), { id: 99, name: 'later' }]);
  statistics.countRequest(clientOf(MAX_STORE_LABELS + 1), 0);
  statistics.countRequest(clientOf(99), 0);
  expect(requests()).toMatchObject({ '': 2, later: 1, '(other)': 5 });
  expect(requests()).not.toHaveProperty('s1');
});

it("gives confined users their share of the commands' times", () => {
  const { traffic, times } = new GatewayStatistics(1, 0);
  traffic.follow(STORES);
  const [one, two] = [1, 2].map((id) => traffic.of(clientOf(id, `s${id}`)));
  times.add(0, 1000, 3, one);
  times.add(0, 1000, 1, two);
  times.addMeasured(0, 1000, two);
  for (const nowMs of [3000, 9000]) times.settle(nowMs, false);
  expect([one, two, times].map(({ seconds }) => seconds[0])).toEqual([1.5, 1.5, 3]);
});
