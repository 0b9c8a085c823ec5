// Three coordinators over a real nats-server, as clients see them when the leader dies. The tests run in order on one cluster.
import { fileNeeds } from '../support/prerequisites.js';
import { eventually } from '../support/until.js';
import { CoordinatorGroup } from './coordinator-group.js';

fileNeeds('nats-server');

const group = new CoordinatorGroup();
beforeAll(() => group.start(), 120_000);
afterAll(() => group.cluster?.stop());

describe('three coordinators', () => {
  it('agree: one leads, all apply a change, and the gateway names the leader', async () => {
    await group.leader();
    expect(await group.run('STORE', 'CREATE', 'one')).toBe('OK');
    await group.allVote();
    await group.allHaveApplied();
    await eventually('the gateway names the leader', async () => {
      const { id } = await group.leader();
      expect(JSON.stringify(await group.run('CLUSTER', 'LEADER'))).toContain(`"${id}"`);
    });
  });

  it('elect another leader when the leader is killed, and readmit it', async () => {
    const first = await group.leader();
    await first.kill();
    const second = await group.leader();
    expect(second).not.toBe(first);
    expect(await group.run('STORE', 'CREATE', 'two')).toBe('OK');
    expect(await group.run('SET', 'key', 'value')).toBe('OK');
    await first.start();
    await group.allHaveApplied();
    expect(await group.leader()).toBe(second);
  });
});
