import type { Command } from '../table/command.js';
import { pfadd } from './pfadd.js';
import { pfcount } from './pfcount.js';
import { pfmerge } from './pfmerge.js';

/** Commands on HyperLogLogs, which are stored as strings. */
export const HYPERLOGLOG_COMMANDS: readonly Command[] = [pfadd, pfcount, pfmerge];
