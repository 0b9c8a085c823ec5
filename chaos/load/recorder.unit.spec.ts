import { historyLines } from '#libs/testing/linearizability';
import { levelOf, type StoreKind } from '../cluster/checked-store.js';
import { readOf } from './operation.js';
import { Recorder } from './recorder.js';

const levelsOf = (store: StoreKind): unknown[] => {
  const recorder = new Recorder(levelOf(store));
  recorder.invoke(recorder.newClient(), readOf('r0'));
  return [...historyLines(recorder.history)].map((line) => (JSON.parse(line) as { level?: string }).level);
};

describe('Recorder', () => {
  it('records the level of operations, which is QUORUM unless the store is at ONE', () => {
    expect(levelsOf('default')).toEqual(['QUORUM']);
    expect(levelsOf('durable')).toEqual(['QUORUM']);
    // Lines omit the level ONE.
    expect(levelsOf('one')).toEqual([undefined]);
  });
});
