// A local cluster loses the folder of its only coordinator while it is stopped.
import { fileNeeds } from '../support/prerequisites.js';
import { describeStoppedCluster } from './lost-coordinators-rig.js';

fileNeeds('nats-server');

describeStoppedCluster(1);
