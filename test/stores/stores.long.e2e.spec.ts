// The filters of stores and the undo of a flush, under load, on a cluster with three replicas.
import { fileNeeds } from '../support/prerequisites.js';
import { undoFlush } from '../support/undo-case.js';
import { filterCases } from './filter-cases.js';
import { usePatientCluster } from './patient-cluster.js';

fileNeeds('nats-server');

const cluster = usePatientCluster();

filterCases(cluster);
it('restores a sorted set of 20,000 members and a job queue after FLUSHALL', () => undoFlush(cluster(), 20_000));
