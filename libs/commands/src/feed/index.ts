import type { Command } from '../table/command.js';
import { xack } from './xack.js';
import { xgroupHelp } from './xgroup-help.js';
import { xgroup, xgroupCreate, xgroupDestroy } from './xgroup.js';
import { xrange } from './xrange.js';
import { xread } from './xread.js';
import { xreadgroup } from './xreadgroup.js';

/** Stream commands that read change feeds. */
export const FEED_COMMANDS: readonly Command[] = [
  xrange,
  xread,
  xreadgroup,
  xack,
  xgroup,
  xgroupCreate,
  xgroupDestroy,
  xgroupHelp,
];
