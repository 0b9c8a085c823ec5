import type { IndexEdit } from '../messages/cluster-change.js';
import { storeFromPreset } from '../stores/store-definition.js';
import type { ClusterTable } from '../table/cluster-table.js';
import { decideIndexChange } from './decide-index-changes.js';

const INDEX = { name: 'i', aliases: [], definition: ['SCHEMA', 'a', 'TAG', 'b', 'TAG'] };

function decide(edit: IndexEdit, indexes = [INDEX], name = 'default'): unknown {
  const stores = [{ id: 0, ...storeFromPreset('general', { name }), indexes }];
  const table = { stores, partitions: [] } as unknown as ClusterTable;
  return decideIndexChange(table, 'request', { type: 'ChangeIndex', storeId: 0, maxBytes: 100_000, ...edit });
}

it('creates an index', () => {
  const edit = { action: 'create', name: 'j', words: INDEX.definition } as const;
  expect(decide(edit)).toMatchObject({ store: { indexes: [INDEX, { name: 'j' }] } });
});

it('allows 1024 indexes', () => {
  const edit = { action: 'create', name: 'j', words: INDEX.definition } as const;
  const indexes = Array.from({ length: 1024 }, (_, i) => ({ ...INDEX, name: `i${i}` }));
  expect(decide(edit, indexes.slice(1))).toMatchObject({ type: 'StoreAltered' });
  expect(decide(edit, indexes)).toMatchObject({ ok: false, reason: 'there can be at most 1024 indexes' });
});

it('allows a confined user a quarter of them, unless there is only the store default', () => {
  const edit = { action: 'create', name: 'j', words: INDEX.definition, isConfined: true } as const;
  const indexes = Array.from({ length: 256 }, (_, i) => ({ ...INDEX, name: `i${i}` }));
  expect(decide(edit, indexes.slice(1), 'team')).toMatchObject({ type: 'StoreAltered' });
  expect(decide(edit, indexes, 'team')).toMatchObject({ ok: false, reason: expect.stringMatching(/256 indexes/) });
  expect(decide(edit, indexes)).toMatchObject({ type: 'StoreAltered' });
});

it('refuses changes that a gateway has based on an older table', () => {
  expect(decide({ action: 'create', name: 'i', words: INDEX.definition })).toMatchObject({ code: 'exists' });
  expect(decide({ action: 'extend', name: 'i', words: ['SCHEMA', 'a', 'TAG', 'c', 'TAG'] })).toMatchObject({
    code: 'conflict',
  });
  expect(decide({ action: 'drop', name: 'j', words: [] })).toMatchObject({ code: 'unknown' });
});
