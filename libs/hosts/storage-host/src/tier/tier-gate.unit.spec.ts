import { ABSENT, countedKeys, defineStorageCommand, numkeysArgument } from '#libs/commands';
import { entries, OK, TierRig } from './tier-rig.support.spec.js';

/** LENGTHS numkeys key [key ...] [argument ...]: the total length of the keys' values. */
const lengths = defineStorageCommand({
  id: 9001,
  name: 'lengths',
  arity: -3,
  route: 'key',
  flags: ['readonly', 'movablekeys'],
  keys: countedKeys(1),
  keyAccess: [['RO', 'access']],
  group: 'string',
  since: 'hypercache',
  summary: 'Adds up the lengths of values.',
  complexity: 'O(N)',
  execute: ({ request, keyspace, reply }) => {
    let total = 0;
    for (let i = 0; i < (numkeysArgument(request, 1) ?? 0); i++) {
      const ref = keyspace.lookup(2 + i);
      if (ref !== ABSENT) total += keyspace.view(ref).valueLength;
    }
    reply.integer(total);
    return 'done';
  },
});

const ENTRIES = entries(1_000, 4_000);

/** A store of 1 MiB that holds 4 MB, so most of its values are on disk. */
function spilled(): TierRig {
  const rig = new TierRig(undefined, undefined, 1, [lengths]);
  for (const [key, value] of ENTRIES) expect(rig.one('set', key, value)).toBe(OK);
  rig.reads = 0;
  return rig;
}

describe('the tier gate', () => {
  it('loads the keys after numkeys and no other argument', () => {
    const rig = spilled();
    const [[a, first], [b, second], [other]] = ENTRIES.slice(300);
    expect(rig.one('lengths', '2', a, b, other)).toBe(`:${first.length + second.length}\r\n`);
    expect(rig.reads).toBe(2);
  });

  it('loads a key once, however often the command names it', () => {
    const rig = spilled();
    const [key, value] = ENTRIES[300];
    expect(rig.one('lengths', '400', ...new Array(400).fill(key))).toBe(`:${400 * value.length}\r\n`);
    expect(rig.reads).toBe(1);
  });

  it('loads no value that a command overwrites', () => {
    const rig = spilled();
    expect(rig.one('set', 'key300', 'v')).toBe(OK);
    expect(rig.one('del', 'key301')).toBe(':1\r\n');
    expect(rig.reads).toBe(0);
    expect(rig.one('set', 'key302', 'v', 'xx')).toBe(OK);
    expect(rig.reads).toBe(1);
  });
});
