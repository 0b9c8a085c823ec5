import { HealthStage } from './health-stage.support.spec.js';

const OK = { health: 'ok' };
const ALARMS = /Latency|Lag|Disk|Coordinator|Cluster/;

describe.each([1, 2, 3])('cluster health, seed %i', (seed) => {
  it('stays ok in an idle cluster, and names a frozen node without any requests', () => {
    const stage = new HealthStage({}, seed);
    stage.run(30_000);
    expect(stage.events(ALARMS)).toEqual([]);
    stage.frozen = 'st3';
    stage.run(15_000);
    expect(stage.health().slow_nodes).toBe('st3');
  });

  it('does not flap when a node is slow on and off', () => {
    const stage = new HealthStage({ replicas: 1 }, seed);
    stage.write();
    for (let round = 0; round < 5; round++) {
      stage.frozen = 'st1';
      stage.run(6000);
      stage.frozen = undefined;
      stage.run(6000);
    }
    expect(stage.events(ALARMS)).toEqual(['HighLatency st1']);
  });

  it('ignores a single pause of a node', () => {
    const stage = new HealthStage({}, seed);
    stage.run(5000);
    stage.write('ALL');
    stage.cluster.machine('st1').process?.pause(2500);
    stage.run(15_000);
    expect(stage.events(ALARMS)).toEqual([]);
  });

  it('does not blame the nodes for a frozen gateway', () => {
    const stage = new HealthStage({}, seed);
    stage.write();
    stage.frozen = 'gw1';
    stage.run(20_000);
    expect(stage.events(ALARMS)).toEqual([]);
  });

  it('reports only a split when the gateway loses the bus', () => {
    const stage = new HealthStage({}, seed);
    stage.write();
    stage.cluster.machine('gw1').disconnect();
    stage.run(10_000);
    expect(stage.health()).toEqual({ health: 'degraded', split: '1' });
    stage.cluster.machine('gw1').reconnect();
    stage.run(14_000);
    expect(stage.health()).toEqual(OK);
    expect(stage.warnings.filter((line) => /slow|lag|missing/.test(line))).toEqual([]);
    expect(stage.events(ALARMS)).toEqual(['ClusterMerged gw1']);
  });

  it('stays ok while a node joins and another is drained', () => {
    const stage = new HealthStage({ lateStorageNodes: 1, partitionCount: 64 }, seed);
    stage.write();
    stage.cluster.machine('st4').start();
    stage.run(10_000);
    stage.send(['CLUSTER', 'DRAIN', 'st1']);
    stage.run(15_000);
    stage.cluster.stop('st1');
    stage.run(5000);
    expect(stage.health()).toEqual(OK);
    expect(stage.events(ALARMS)).toEqual([]);
  });
});
