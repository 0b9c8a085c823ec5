// Workloads that inject no faults, and can therefore share one standalone server and one replicated cluster.
import { largeValueCases } from '../client-cases/large-value-cases.js';
import { longScriptCases, longScriptClusterCases } from '../client-cases/long-script-cases.js';
import { untilReplicated } from '../client-cases/target.js';
import { PROGRAM_PREREQUISITES, programCases } from '../programs/program-cases.js';
import { REDISVL_PYTHON, redisvlCases } from '../programs/redisvl-cases.js';
import {
  DEFAULT_PARTITIONS,
  type HyperCacheCluster,
  type Standalone,
  startCluster,
  startStandalone,
} from '../support/hypercache.js';
import { isLongRun } from '../support/long-run.js';
import { describeWith, fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server');

describe('on a standalone server', () => {
  let standalone: Standalone;
  beforeAll(async () => {
    standalone = await startStandalone();
  }, 120_000);
  afterAll(() => standalone?.stop());

  const ports = () => [standalone.service.ports.respPort];
  describe('long scripts', () => {
    longScriptCases(ports);
  });
  if (isLongRun()) {
    describeWith(PROGRAM_PREREQUISITES, 'programs in other languages', () => programCases(ports));
    describeWith([REDISVL_PYTHON], 'RedisVL', () => redisvlCases(ports));
  }
});

describe('on a cluster with two gateways and three replicas', () => {
  let cluster: HyperCacheCluster;
  beforeAll(async () => {
    const environment = { ...DEFAULT_PARTITIONS, HC_REPLICATION_FACTOR: '3' };
    cluster = await startCluster({ gateways: 2, storageNodes: 3, environment, collectsAtStart: true });
    await untilReplicated(cluster.gateways[0].ports.respPort);
  }, 120_000);
  afterAll(() => cluster?.stop());

  const ports = () => cluster.gateways.map((gateway) => gateway.ports.respPort);
  describe('a value of 64 MiB', () => {
    largeValueCases(() => cluster);
  });
  describe('long scripts', () => {
    longScriptClusterCases(ports);
  });
  describeWith(PROGRAM_PREREQUISITES, 'programs in other languages', () => programCases(ports));
  describeWith([REDISVL_PYTHON], 'RedisVL', () => redisvlCases(ports));
});
