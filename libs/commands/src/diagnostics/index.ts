import type { Command } from '../table/command.js';
import { slowlogGet } from './slowlog-get.js';
import { slowlogHelp } from './slowlog-help.js';
import { slowlogLen } from './slowlog-len.js';
import { slowlogReset } from './slowlog-reset.js';
import { slowlog } from './slowlog.js';

/** Commands that show where time and memory go. */
export const DIAGNOSTIC_COMMANDS: readonly Command[] = [slowlog, slowlogGet, slowlogLen, slowlogReset, slowlogHelp];
