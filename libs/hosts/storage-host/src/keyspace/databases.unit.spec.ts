import { MemoryRig, storeOf } from '../memory/memory-rig.support.spec.js';

it('copies to any database of a named store, and to none beyond them', () => {
  const rig = new MemoryRig([storeOf('general'), storeOf('general', { name: 'named' }, 1)]);
  rig.runIn(1, 'set', '{t}a', '1');

  expect(rig.runIn(1, 'copy', '{t}a', '{t}b', 'db', '16')).toBe('-ERR DB index is out of range\r\n');
  expect(rig.runIn(1, 'copy', '{t}a', '{t}b', 'db', '15')).toBe(':1\r\n');
});
