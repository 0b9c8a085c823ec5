import type { Command } from '../table/command.js';
import { hdel } from './hdel.js';
import { hget } from './hget.js';
import { hset } from './hset.js';

/** Commands on hashes. */
export const HASH_COMMANDS: readonly Command[] = [hset, hget, hdel];
