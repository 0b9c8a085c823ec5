// A network split in the clusters of the chart and the launcher.
import { fileNeeds } from '../support/prerequisites.js';
import { describeNetworkSplit } from './network-split.js';
import { chartServices, launcherServices } from './shipped-settings.js';

fileNeeds('nats-server', 'helm');

describeNetworkSplit('the chart', chartServices);
describeNetworkSplit('hypercache cluster', () => launcherServices('--coordinators', '3', '--gateways', '2'));
