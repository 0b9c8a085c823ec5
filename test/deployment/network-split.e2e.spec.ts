// A network split in the cluster of Compose.
import { fileNeeds } from '../support/prerequisites.js';
import { describeNetworkSplit } from './network-split.js';
import { composeServices } from './shipped-settings.js';

fileNeeds('nats-server');

describeNetworkSplit('Compose', composeServices);
