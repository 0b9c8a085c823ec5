/**
 * The commands, subcommands and categories of Redis 8.8 and Valkey 9.1 that HyperCache lacks. ACL rules may name them, so
 * that rules written for those servers apply unchanged. Such a rule has no effect until the command exists.
 */

const COMMANDS = `
  arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset
  arnext arop arring arscan arseek arset client|import-source clusterscan cluster|addslots cluster|addslotsrange
  cluster|bumpepoch cluster|cancelslotmigrations cluster|count-failure-reports
  cluster|delslots cluster|delslotsrange cluster|flushslot cluster|flushslots
  cluster|getslotmigrations cluster|links cluster|meet cluster|migrateslots cluster|migration cluster|replicate
  cluster|reset cluster|saveconfig cluster|set-config-epoch cluster|setslot cluster|slot-stats cluster|syncslots
  commandlog commandlog|get commandlog|help commandlog|len commandlog|reset debug failover hotkeys|get hotkeys|help
  hotkeys|reset hotkeys|start hotkeys|stop module|load module|loadex module|unload pfdebug pfselftest psync
  trimslots vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr
  vsim`;
const CATEGORIES = '@array';
const NAMES = new Set(`${COMMANDS} ${CATEGORIES}`.trim().split(/\s+/));

/** The commands of the modules that the distributions of Redis and Valkey include. */
const MODULE_COMMAND = /^(?:bf|cf|cms|ft|json|tdigest|topk|ts)\.\w+$/;

/** `name` must be in lower case. A category starts with `@`. */
export function isForeignName(name: string): boolean {
  return NAMES.has(name) || MODULE_COMMAND.test(name);
}
