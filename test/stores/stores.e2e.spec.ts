// The features of stores, on one cluster with three replicas. Its failure detector is patient, because no case needs a failover.
import { fileNeeds } from '../support/prerequisites.js';
import { hotReadFigureCases } from './hot-read-figure-cases.js';
import { usePatientCluster } from './patient-cluster.js';
import { replicaReadCases } from './replica-read-cases.js';
import { runTimeCases } from './run-time-cases.js';

fileNeeds('nats-server');

const cluster = usePatientCluster();

// These count all stores and keys, so they come first.
runTimeCases(cluster);
hotReadFigureCases(cluster);
replicaReadCases(cluster);
