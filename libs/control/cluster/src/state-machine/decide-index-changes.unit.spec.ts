import type { IndexEdit } from '../messages/cluster-change.js';
import { storeFromPreset } from '../stores/store-definition.js';
import type { ClusterTable } from '../table/cluster-table.js';
import { decideIndexChange } from './decide-index-changes.js';

const INDEX = { name: 'i', aliases: [], definition: ['SCHEMA', 'a', 'TAG', 'b', 'TAG'] };

function decide(edit: IndexEdit, featureLevel = 5): unknown {
  const stores = [{ id: 0, ...storeFromPreset('general', { name: 'default' }), indexes: [INDEX] }];
  const table = { featureLevel, stores, partitions: [] } as unknown as ClusterTable;
  return decideIndexChange(table, 'request', { type: 'ChangeIndex', storeId: 0, maxBytes: 1000, ...edit });
}

it('creates an index only from feature level 5 on', () => {
  const edit = { action: 'create', name: 'j', words: INDEX.definition } as const;
  expect(decide(edit, 4)).toMatchObject({ ok: false, reason: 'search needs feature level 5' });
  expect(decide(edit)).toMatchObject({ store: { indexes: [INDEX, { name: 'j' }] } });
});

it('refuses changes that a gateway has based on an older table', () => {
  expect(decide({ action: 'create', name: 'i', words: INDEX.definition })).toMatchObject({ code: 'exists' });
  expect(decide({ action: 'extend', name: 'i', words: ['SCHEMA', 'a', 'TAG', 'c', 'TAG'] })).toMatchObject({
    code: 'conflict',
  });
  expect(decide({ action: 'drop', name: 'j', words: [] })).toMatchObject({ code: 'unknown' });
});
