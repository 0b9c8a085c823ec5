// Workloads that inject no faults, and can therefore share one replicated cluster.
import { largeValueCases } from '../client-cases/large-value-cases.js';
import { bulkJobCases, expectNoNodeDown, killCases } from '../client-cases/long-script-cases.js';
import { celeryAndRedisPyCases, PROGRAM_PREREQUISITES } from '../programs/program-cases.js';
import { describeWith, fileNeeds } from '../support/prerequisites.js';
import { useWorkloadCluster } from './workload-cluster.js';

fileNeeds('nats-server');

describe('on a cluster with two gateways and three replicas', () => {
  const { cluster, ports } = useWorkloadCluster();

  describe('a value of 64 MiB', () => {
    largeValueCases(cluster);
  });
  describe('long scripts', () => {
    expectNoNodeDown(ports);
    describe('of a job queue', () => {
      bulkJobCases(ports);
    });
    describe('that never end', () => {
      killCases(ports);
    });
  });
  describeWith(PROGRAM_PREREQUISITES, 'Celery and redis-py', () => celeryAndRedisPyCases(ports));
});
