import {
  countedKeys,
  defineStorageCommand,
  NO_EXPIRY,
  numkeysArgument,
  ONE_KEY,
  type Outcome,
  type StorageContext,
} from '#libs/commands';
import { NEAR, NearRig } from './near-rig.support.spec.js';

/** Sets each key after `numkeys` to `v` and replies with their number. */
function fill({ request, keyspace, reply }: StorageContext, numkeysIndex: number): Outcome {
  const count = numkeysArgument(request, numkeysIndex);
  if (count === undefined) {
    reply.error('ERR bad numkeys');
    return 'done';
  }
  for (let i = 1; i <= count; i++) keyspace.setString(numkeysIndex + i, Uint8Array.of(0x76), 0, 1, NO_EXPIRY);
  reply.integer(count);
  return 'done';
}

const SHARED = {
  arity: -2,
  route: 'key',
  flags: ['write', 'denyoom', 'movablekeys'],
  notifications: { stored: 'set' },
  group: 'string',
  since: 'hypercache',
  summary: 'Sets keys.',
  complexity: 'O(N)',
} as const;

const COMMANDS = [
  defineStorageCommand({
    ...SHARED,
    id: 3001,
    name: 'fill',
    keys: countedKeys(1),
    keyAccess: [['OW']],
    execute: (context) => fill(context, 1),
  }),
  defineStorageCommand({
    ...SHARED,
    id: 3002,
    name: 'fillafter',
    keys: countedKeys(2, ONE_KEY),
    keyAccess: [['RO'], ['OW']],
    execute: (context) => fill(context, 2),
  }),
];

const V = '$1\r\nv\r\n';

describe('a numkeys command', () => {
  it('is routed by its keys and not by its other arguments', () => {
    const rig = new NearRig({ ...NEAR, nearStalenessMs: 0 }, 8, COMMANDS);
    const client = rig.client();
    expect(rig.partitionOf('a')).not.toBe(rig.partitionOf('b'));
    expect(client.call('fill 1 a b', 'get a', 'get b')).toBe(`:1\r\n${V}$-1\r\n`);
    expect(client.call('fillafter {b}x 2 {b}y {b}z a', 'get {b}z')).toBe(`:2\r\n${V}`);
    expect(client.call('fill 2 a b', 'fillafter a 1 b')).toMatch(/^(-CROSSSLOT [^\r]*\r\n){2}$/);
  });

  it('reaches its handler without any key', () => {
    const client = new NearRig(NEAR, 8, COMMANDS).client();
    expect(client.call('fill 0 a')).toBe(':0\r\n');
    expect(client.call('fill 2 a', 'fill x a', 'fillafter a -1')).toBe('-ERR bad numkeys\r\n'.repeat(3));
  });

  it('adds its keys, and only those, to the near filter', () => {
    const rig = new NearRig(NEAR, 8, COMMANDS);
    const client = rig.client();
    expect(client.call('fill 2 {a}1 {a}2 b', 'get {a}1', 'get {a}2')).toBe(`:2\r\n${V}${V}`);
    const { hits } = rig.figures();
    expect(client.call('get b')).toBe('$-1\r\n');
    expect(rig.figures().hits).toBe(hits + 1);
  });
});
