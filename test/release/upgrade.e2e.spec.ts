// The rolling upgrade from the newest release, with few partitions.
import { FEW_PARTITIONS } from '../support/hypercache.js';
import { describeRollingUpgrade } from './rolling-upgrade.js';

describeRollingUpgrade(FEW_PARTITIONS);
