// The features of stores, on one cluster with three replicas. Its failure detector is patient, because no case needs a failover.
import { fileNeeds } from '../support/prerequisites.js';
import { undoFlush } from '../support/undo-case.js';
import { usePatientCluster } from './patient-cluster.js';
import { replicaReadCases } from './replica-read-cases.js';
import { runTimeCases } from './run-time-cases.js';

fileNeeds('nats-server');

const cluster = usePatientCluster();

// These count all stores and keys, so they come first.
runTimeCases(cluster);
it('restores a sorted set of 20,000 members and a job queue after FLUSHALL', () => undoFlush(cluster(), 20_000));
replicaReadCases(cluster);
