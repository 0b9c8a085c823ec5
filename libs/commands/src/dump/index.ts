import type { Command } from '../table/command.js';
import { dump } from './dump.js';
import { restoreAsking } from './restore-asking.js';
import { restore } from './restore.js';

/** Commands that serialize a value in Redis's format, and create a key from one. */
export const DUMP_COMMANDS: readonly Command[] = [dump, restore, restoreAsking];
