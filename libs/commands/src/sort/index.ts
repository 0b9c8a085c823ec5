import type { Command } from '../table/command.js';
import { sort } from './sort.js';
import { sortRo } from './sort-ro.js';

export const SORT_COMMANDS: readonly Command[] = [sort, sortRo];
