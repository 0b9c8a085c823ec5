// ACL rules as a client sees them. In a cluster, the user is created at one gateway and connects to another.
import { createClient } from 'redis';
import { eventually } from '../support/until.js';
import { withRaw, type AskTarget } from './target.js';

export function aclCases(target: AskTarget): void {
  const admin = (line: string): Promise<unknown> =>
    withRaw(target().respPorts[0], (raw) => raw.run(...line.split(' ')));
  const otherPort = (): number => target().respPorts.at(-1) as number;

  describe('ACL rules', () => {
    afterEach(() => admin('ACL DELUSER fresh shop'));

    it('give a new user no rights', async () => {
      expect(await admin('ACL SETUSER fresh on >pw')).toBe('OK');
      await withRaw(otherPort(), async (raw) => {
        await eventually('the user can log in', async () => expect(await raw.run('AUTH', 'fresh', 'pw')).toBe('OK'));
        expect(await raw.run('FLUSHALL')).toMatch(/^-NOPERM /);
      });
    });

    it('limit keys and channels, and node-redis reads their replies', async () => {
      expect(await admin('ACL SETUSER shop on sanitize-payload >pw resetchannels ~shop|* &shop|* +set +publish')).toBe(
        'OK',
      );
      await withRaw(otherPort(), async (raw) => {
        await eventually('the user can log in', async () => expect(await raw.run('AUTH', 'shop', 'pw')).toBe('OK'));
        expect([await raw.run('SET', 'shop|1', 'v'), await raw.run('PUBLISH', 'shop|news', 'm')]).toEqual(['OK', 0]);
        expect(await raw.run('PUBLISH', 'news', 'm')).toMatch(/^-NOPERM /);
        expect(await raw.run('SET', 'other', 'v')).toMatch(/^-NOPERM /);
      });
      const client = await createClient({ url: `redis://127.0.0.1:${otherPort()}` }).connect();
      try {
        expect(await client.aclGetUser('shop')).toMatchObject({ keys: '~shop|*', commands: '-@all +set +publish' });
        expect(await client.aclLog(1)).toMatchObject([{ reason: 'key', object: 'other', username: 'shop' }]);
        expect(await client.aclGenPass()).toMatch(/^[0-9a-f]{64}$/);
      } finally {
        client.destroy();
      }
    });
  });
}
