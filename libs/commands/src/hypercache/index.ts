import type { Command } from '../table/command.js';
import { clusterOverview } from './cluster-overview.js';
import { hcAwaitothers, hcAwaitreplicas } from './hc-awaitreplicas.js';
import { hcCheckpoint } from './hc-checkpoint.js';
import { hcDel } from './hc-del.js';
import { hcFiltercopy } from './hc-filtercopy.js';
import { hcGet } from './hc-get.js';
import { hcLastcheckpoint } from './hc-lastcheckpoint.js';
import { hcNodestats } from './hc-nodestats.js';
import { hcPexpiretime } from './hc-pexpiretime.js';
import { hcPosition } from './hc-position.js';
import { hcResetstat } from './hc-resetstat.js';
import { hcSave } from './hc-save.js';
import { hcSet } from './hc-set.js';
import { hcStorereport } from './hc-storereport.js';
import { hentry } from './hentry.js';
import { hfilter } from './hfilter.js';
import { hgetFilter } from './hget-filter.js';
import { hsetFilter } from './hset-filter.js';
import { hstats } from './hstats.js';

/** HyperCache extensions, including the internal commands that gateways send to storage nodes. */
export const HYPERCACHE_COMMANDS: readonly Command[] = [
  hcGet,
  hentry,
  hcPexpiretime,
  hcPosition,
  hcSet,
  hcAwaitothers,
  hcAwaitreplicas,
  hcDel,
  hstats,
  clusterOverview,
  hfilter,
  hgetFilter,
  hsetFilter,
  hcStorereport,
  hcResetstat,
  hcFiltercopy,
  hcCheckpoint,
  hcLastcheckpoint,
  hcSave,
  hcNodestats,
];
