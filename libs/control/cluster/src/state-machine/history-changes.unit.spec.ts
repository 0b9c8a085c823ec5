import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { ALL_DATABASES } from '#libs/foundation/kernel';
import { fromStores, toStores } from '../codec/store-codec.js';
import { ClusterTableSchema } from '../generated/hypercache/control/v1/cluster_table_pb.js';
import { retentionAt } from '../stores/history-retention.js';
import { storeFromPreset } from '../stores/store-definition.js';
import { EMPTY_CLUSTER_STATE } from './cluster-state.js';
import { decideChanges } from './decide-changes.js';

const HOUR_MS = 3_600_000;
const STORE = { id: 0, ...storeFromPreset('general', { name: 'default', historyMs: HOUR_MS }) };

/** Returns the changed store after it has passed through its codec. Throws a refusal's reason. */
function changed(store, change, { wallMs = 0 } = {}) {
  const table = { stores: [store], partitions: [], nodes: [] } as never;
  const decision = decideChanges({ ...EMPTY_CLUSTER_STATE, table }, table, '', [change], { wallMs });
  if (!decision.ok) throw new Error(decision.reason);
  const message = create(ClusterTableSchema, fromStores([decision.events[0]['store']]));
  return toStores(fromBinary(ClusterTableSchema, toBinary(ClusterTableSchema, message)))[0];
}

const marker = (pattern: string, atMs: number, database = 0) => ({ database, pattern, atMs });
const forget = (added) => ({ type: 'ForgetHistory', storeId: 0, marker: added, maxBytes: 100_000 });
const alter = (changes) => ({ type: 'AlterStore', name: 'default', changes });

describe('the markers of HISTORY-FORGET', () => {
  it('ascend, replace their like, and outlast the history', () => {
    const markers = [marker('a', 10), marker('a', 10, 1), marker('\u00ff', 5), marker('a', 20)];
    const changes = [...markers.map(forget), alter({ historyMs: 0 }), alter({ historyMs: HOUR_MS })];
    const { forgetMarkers } = changes.reduce((store, change) => changed(store, change), STORE);
    expect(forgetMarkers).toEqual([marker('a', 11, 1), marker('\u00ff', 12), marker('a', 20)]);
  });

  it.each([
    [1024, 4],
    [64, 1003],
  ])('are folded when %i of %i bytes fill the list, but only beyond the retention', (count, bytes) => {
    const forgetMarkers = Array.from({ length: count }, (_, i) => marker(String(i).padEnd(bytes), i + 1));
    const full = { ...STORE, forgetMarkers };
    expect(() => changed(full, forget(marker('a', HOUR_MS)))).toThrow('nothing was erased');
    expect(changed(full, forget(marker('*', HOUR_MS))).forgetMarkers).toHaveLength(1);
    const late = marker('a', HOUR_MS + count);
    expect(changed(full, forget(late)).forgetMarkers).toEqual([
      marker('*', count - 1, ALL_DATABASES),
      forgetMarkers.at(-1),
      late,
    ]);
  });
});

it('keeps the old retention for five minutes after the last slip, unless the history is turned off or extended', () => {
  const first = changed(STORE, alter({ historyMs: 30 }));
  const second = changed(first, alter({ historyMs: 70 }), { wallMs: 100_000 });
  const store = changed(second, alter({ timestamps: true }), { wallMs: 200_000 });
  expect([399_999, 400_000].map((ms) => retentionAt(store, ms))).toEqual([HOUR_MS, 70]);
  for (const historyMs of [0, 2 * HOUR_MS])
    expect(retentionAt(changed(first, alter({ historyMs })), 0)).toBe(historyMs);
});
