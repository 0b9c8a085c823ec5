import type { Command } from '../table/command.js';
import { aclCat } from './acl-cat.js';
import { aclDeluser } from './acl-deluser.js';
import { aclDryrun } from './acl-dryrun.js';
import { aclLoad, aclSave } from './acl-file.js';
import { aclGenpass } from './acl-genpass.js';
import { aclGetuser } from './acl-getuser.js';
import { aclHelp } from './acl-help.js';
import { aclList } from './acl-list.js';
import { aclLog } from './acl-log.js';
import { aclSetuser } from './acl-setuser.js';
import { aclUsers } from './acl-users.js';
import { aclWhoami } from './acl-whoami.js';
import { acl } from './acl.js';

/** ACL and its subcommands, which manage users. */
export const ACL_COMMANDS: readonly Command[] = [
  acl,
  aclSetuser,
  aclDeluser,
  aclGetuser,
  aclList,
  aclUsers,
  aclWhoami,
  aclCat,
  aclLog,
  aclDryrun,
  aclGenpass,
  aclLoad,
  aclSave,
  aclHelp,
];
