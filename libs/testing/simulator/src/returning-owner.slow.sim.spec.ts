import { HealthStage } from './health-stage.support.spec.js';

const KEYS = Array.from({ length: 32 }, (_, i) => `k${i}`);

describe('partitions whose promotions have failed for lack of an owner', () => {
  it.each([20_000, 40_000])('are served as soon as it returns after %d ms', (absentMs) => {
    const stage = new HealthStage({ hasProductionTiming: true, isSafe: true });
    stage.send(['CLUSTER', 'DRAIN', 'st3']);
    stage.run(6_000);
    stage.cluster.crash('st1');
    stage.run(absentMs);
    stage.cluster.machine('st1').start();
    stage.run(2_000);
    const replies: string[] = [];
    for (const key of KEYS) stage.send(['SET', key, 'v'], (reply) => replies.push(reply));
    stage.run(500);
    expect(replies).toEqual(KEYS.map(() => '+OK\r\n'));
  });
});
