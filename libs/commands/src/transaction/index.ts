import type { Command } from '../table/command.js';

export const TRANSACTION_COMMANDS: readonly Command[] = [];
