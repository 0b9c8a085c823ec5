import { MemoryRig, storeOf } from '../memory/memory-rig.support.spec.js';

it('refuses COPY to another database in a named store, which has only database 0', () => {
  const rig = new MemoryRig([storeOf('general'), storeOf('general', { name: 'named' }, 1)]);
  rig.runIn(1, 'set', '{t}a', '1');

  expect(rig.runIn(1, 'copy', '{t}a', '{t}b', 'db', '3')).toBe('-ERR DB index is out of range\r\n');
  expect(rig.runIn(1, 'copy', '{t}a', '{t}b', 'db', '0')).toBe(':1\r\n');
});
