// Three coordinators lose their majority, and one restarts without its disk. The tests run in order on one cluster.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileNeeds } from '../support/prerequisites.js';
import { eventually, until } from '../support/until.js';
import { CoordinatorGroup, metric } from './coordinator-group.js';

fileNeeds('nats-server');

const group = new CoordinatorGroup();
beforeAll(async () => {
  await group.start();
  for (const name of ['one', 'two']) expect(await group.run('STORE', 'CREATE', name)).toBe('OK');
  await group.allVote();
  await group.allHaveApplied();
}, 120_000);
afterAll(() => group.cluster?.stop());

describe('three coordinators', () => {
  it('refuse changes without a majority while data is served, and recover when it is back', async () => {
    const last = await group.leader();
    const others = group.running().filter((service) => service !== last);
    await Promise.all(others.map((service) => service.kill()));
    // Until then, it appends changes to its log, and their outcome is unknown.
    await until('the last one has resigned', async () => (await metric(last, 'hypercache_raft_is_leader')) === 0);
    expect(await group.run('STORE', 'CREATE', 'three')).toMatch(/^-CLUSTERDOWN no quorum/);
    expect(await group.run('SET', 'key', 'again')).toBe('OK');
    expect(await group.run('GET', 'key')).toBe('again');
    expect((await last.admin('/readyz')).status).toBe(503);
    await Promise.all(others.map((service) => service.start()));
    await eventually('changes are made again', async () => {
      expect(await group.run('STORE', 'CREATE', 'four')).toMatch(/^OK$|already/);
    });
    await group.cluster.whenReady();
    const names = JSON.stringify(await group.run('STORE', 'LIST'));
    for (const name of ['one', 'two', 'four']) expect(names).toContain(name);
    expect(names).not.toContain('three');
  });

  it('refuse a coordinator that has lost its disk until it is forgotten', async () => {
    const first = await group.leader();
    const victim = group.running().filter((service) => service !== first)[0];
    await victim.kill();
    rmSync(join(group.cluster.folder, victim.id, 'coordinator'), { recursive: true });
    victim.spawn();
    await until('its log says why', () =>
      victim.log().some(({ message }) => message.includes(`CLUSTER FORGET ${victim.id}, and it joins anew`)),
    );
    await eventually('it can be forgotten', async () =>
      expect(await group.run('CLUSTER', 'FORGET', victim.id)).toBe('OK'),
    );
    await victim.whenReady();
    await group.allHaveApplied();
    await group.cluster.whenReady();
    expect(JSON.stringify(await group.run('CLUSTER', 'EVENTS'))).toContain('NodeForgotten');
  });
});
