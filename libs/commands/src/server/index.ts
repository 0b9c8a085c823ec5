import type { Command } from '../table/command.js';
import { bgrewriteaof } from './bgrewriteaof.js';
import { bgsave } from './bgsave.js';
import { commandCount } from './command-count.js';
import { commandDocs } from './command-docs.js';
import { commandGetkeys, commandGetkeysandflags } from './command-getkeys.js';
import { commandHelp } from './command-help.js';
import { commandInfo } from './command-info.js';
import { commandList } from './command-list.js';
import { command } from './command.js';
import { configGet } from './config-get.js';
import { configHelp } from './config-help.js';
import { configResetstat } from './config-resetstat.js';
import { configRewrite } from './config-rewrite.js';
import { configSet } from './config-set.js';
import { config } from './config.js';
import { dbsize } from './dbsize.js';
import { hcDbsizes } from './hc-dbsizes.js';
import { flushall } from './flushall.js';
import { flushdb } from './flushdb.js';
import { info } from './info.js';
import { lastsave } from './lastsave.js';
import { lolwut } from './lolwut.js';
import { moduleContainer, moduleHelp, moduleList } from './module.js';
import { replconf } from './replconf.js';
import { replicaof, slaveof } from './replicaof.js';
import { role } from './role.js';
import { save } from './save.js';
import { shutdown } from './shutdown.js';
import { swapdb } from './swapdb.js';
import { sync } from './sync.js';
import { time } from './time.js';

/** Commands that inspect and administer the server. */
export const SERVER_COMMANDS: readonly Command[] = [
  command,
  commandCount,
  commandDocs,
  commandInfo,
  commandList,
  commandGetkeys,
  commandGetkeysandflags,
  commandHelp,
  info,
  config,
  configGet,
  configSet,
  configResetstat,
  configRewrite,
  configHelp,
  time,
  dbsize,
  hcDbsizes,
  flushdb,
  swapdb,
  flushall,
  save,
  bgsave,
  bgrewriteaof,
  lastsave,
  replconf,
  replicaof,
  slaveof,
  role,
  sync,
  shutdown,
  lolwut,
  moduleContainer,
  moduleList,
  moduleHelp,
];
