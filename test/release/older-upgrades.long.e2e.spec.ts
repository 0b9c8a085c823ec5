import { RELEASES } from './releases.js';
import { describeUpgrade } from './rolling-upgrade.js';

for (const release of RELEASES.slice(0, -1)) describeUpgrade(release);
