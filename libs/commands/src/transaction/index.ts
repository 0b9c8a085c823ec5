import type { Command } from '../table/command.js';
import { discard } from './discard.js';
import { exec } from './exec.js';
import { multi } from './multi.js';
import { unwatch } from './unwatch.js';
import { watch } from './watch.js';

export const TRANSACTION_COMMANDS: readonly Command[] = [multi, exec, discard, watch, unwatch];
