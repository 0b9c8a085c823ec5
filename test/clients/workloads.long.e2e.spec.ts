// The costly workloads that inject no faults, on one standalone server and one replicated cluster.
import {
  bulkJobCases,
  expectNoNodeDown,
  lockKeepingCases,
  longScriptCases,
} from '../client-cases/long-script-cases.js';
import { celeryAndRedisPyCases, frameworkCases, PROGRAM_PREREQUISITES } from '../programs/program-cases.js';
import { REDISVL_PYTHON, redisvlCases } from '../programs/redisvl-cases.js';
import { redisPySketchCases } from '../programs/sketch-cases.js';
import { type Standalone, startStandalone } from '../support/hypercache.js';
import { describeWith, fileNeeds } from '../support/prerequisites.js';
import { useWorkloadCluster } from './workload-cluster.js';

fileNeeds('nats-server');

describe('on a standalone server', () => {
  let standalone: Standalone;
  beforeAll(async () => {
    standalone = await startStandalone();
  }, 120_000);
  afterAll(() => standalone?.stop());

  const ports = () => [standalone.service.ports.respPort];
  describe('long scripts of a job queue', () => {
    bulkJobCases(ports);
  });
  describe('other long scripts', () => {
    longScriptCases(ports);
  });
  describeWith(PROGRAM_PREREQUISITES, 'Celery and redis-py', () => celeryAndRedisPyCases(ports));
  describeWith(PROGRAM_PREREQUISITES, 'frameworks in other languages', () => frameworkCases(ports));
  describeWith([REDISVL_PYTHON], 'RedisVL', () => redisvlCases(ports));
  describeWith([REDISVL_PYTHON], 'a recent redis-py', () => redisPySketchCases(ports));
});

describe('on a cluster with two gateways and three replicas', () => {
  const { ports } = useWorkloadCluster();

  describe('long scripts', () => {
    expectNoNodeDown(ports);
    describe('of queues, sweeps and endless loops', () => {
      longScriptCases(ports);
    });
    describe('that compute', () => {
      lockKeepingCases(ports);
    });
  });
  describeWith(PROGRAM_PREREQUISITES, 'frameworks in other languages', () => frameworkCases(ports));
  describeWith([REDISVL_PYTHON], 'RedisVL', () => redisvlCases(ports));
  describeWith([REDISVL_PYTHON], 'a recent redis-py', () => redisPySketchCases(ports));
});
