// The filters of stores under load, on a cluster with three replicas.
import { fileNeeds } from '../support/prerequisites.js';
import { filterCases } from './filter-cases.js';
import { usePatientCluster } from './patient-cluster.js';

fileNeeds('nats-server');

const cluster = usePatientCluster();

filterCases(cluster);
