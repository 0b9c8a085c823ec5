// The rolling upgrade from the newest release, with the default number of partitions.
import { DEFAULT_PARTITIONS } from '../support/hypercache.js';
import { describeRollingUpgrade } from './rolling-upgrade.js';

describeRollingUpgrade(DEFAULT_PARTITIONS);
