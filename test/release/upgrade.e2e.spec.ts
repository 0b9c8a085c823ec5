import { RELEASES } from './releases.js';
import { describeUpgrade } from './rolling-upgrade.js';

describeUpgrade(RELEASES.at(-1)!);
