// Which differences a verification reports, for a copy and for a target that has replayed the source's commands.
import { MODULE_FORMATS } from '#libs/commands';
import { ByteStrings, decodePayload, TRANSFER_LIMITS, withChecksum } from '#libs/protocol/rdb';
import { Connection } from '#libs/tools/client';
import { Rig } from '../../../../../test/migration/rig.js';
import type { Source } from '../sources/source.js';
import { differenceOf, verifyKeys } from './verify-keys.js';

let target: Rig;
beforeAll(() => {
  target = new Rig();
});

const dumpAfter = (...commands: string[]) =>
  Buffer.from(
    target
      .call('DEL k', ...commands, 'DUMP k')
      .replace(/^.*\r\n/, '')
      .slice(0, -2),
    'latin1',
  );

/** Whether the key `k` passes after the commands, if the source has the payload. */
async function passes(payload: Uint8Array, commands: string[], isReplica = true): Promise<boolean> {
  const value = decodePayload(payload, { ...TRANSFER_LIMITS, modules: MODULE_FORMATS });
  const source: Source = {
    identity: '',
    sizes: [],
    libraries: [],
    expiryPrecisionMs: 0,
    async *batches() {
      yield { place: { store: 'default', database: 0 }, keys: [{ key: Buffer.from('k'), expiresAtMs: 0, value }] };
    },
    close: () => undefined,
  };
  target.call('DEL k', ...commands);
  const { job } = target;
  const failure = await Connection.use(job.server, job, (link) =>
    verifyKeys(source, link, [], job, { isReplica }),
  ).catch(String);
  expect(failure ?? 'passed').toMatch(/^passed$|verification failed/);
  return failure === undefined;
}

describe('a verification', () => {
  it('compares the counters of a stream only if the source has them', async () => {
    // The format of Redis 6: no entries, the last id 5-0 and no groups.
    const old = withChecksum(Buffer.from(`0f0000050000${'0900'.padEnd(20, '0')}`, 'hex'));
    const history = ['XADD k 5-0 f v', 'XDEL k 5-0'];
    expect(await passes(old, history)).toBe(true);
    expect(await passes(old, ['XADD k MAXLEN 0 6-0 f v'])).toBe(false);
    expect(await passes(dumpAfter('XADD k MAXLEN 0 4-0 f v', ...history), history)).toBe(false);
  });

  it.each([
    ['ZADD k', '166.27415156960038 a inf b', '166.27415156960041 a inf b', true],
    ['ZADD k', '166.274151 a', '166.274152 a', false],
    ['ZADD k', '3479099956230698 a', '3479099956230699 a', false],
    ['ZADD k', '1700000000.000001 a', '1700000000.000002 a', false],
    ['ZADD k', '1 a', '1 b', false],
    ['ZADD k', '1 a', '1 a 1 b', false],
    ['JSON.SET k $', '{"c":[{"x":1,"y":"z"}],"b":null}', '{"b":null,"c":[{"y":"z","x":1}]}', true],
    ['JSON.SET k $', '[[0.3],[300.3]]', '[[0.30000001192092896],[300.25]]', true],
    ['JSON.SET k $', '[0.3]', '[0.30000001]', false],
    ['JSON.SET k $', '{"a":0.3}', '{"a":0.30000001192092896}', false],
    ['JSON.SET k $', '{"a":1,"b":2}', '{"b":1,"a":2}', false],
    ['JSON.SET k $', '{"a":1}', '{"a":1,"b":2}', false],
    ['JSON.SET k $', '[1,2]', '[2,1]', false],
    ['JSON.SET k $', '[1]', '[1.0]', false],
    ['JSON.SET k $', '[9007199254740992]', '[9007199254740993]', false],
  ])('of %s %s and %s fails for a copy, and passes for a replica: %s', async (command, wanted, actual, isPassed) => {
    const [payload, commands] = [dumpAfter(`${command} ${wanted}`), [`${command} ${actual}`]];
    expect([await passes(payload, commands, false), await passes(payload, commands)]).toEqual([false, isPassed]);
  });
});

it('verifies a target whose clock is a little ahead', () => {
  const hashOf = (...expiries: number[]) => {
    const fields = new ByteStrings();
    for (const i of expiries.keys()) fields.add(Uint8Array.of(i));
    const value = { type: 'hash', fields, values: fields, expiries } as const;
    return { key: Uint8Array.of(0), expiresAtMs: 0, value };
  };
  const differencesAt = (atMs: number) => [
    differenceOf({ ...hashOf(0), expiresAtMs: atMs }, undefined, 0, true),
    differenceOf(hashOf(0, atMs), hashOf(0), 0, true),
  ];
  expect(differencesAt(Date.now() + 900)).toEqual([undefined, undefined]);
  expect(differencesAt(Date.now() + 60_000)).toEqual(['is missing', 'has another value']);
});
