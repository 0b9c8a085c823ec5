/** Builds the cluster change for ACL SETUSER. */
import {
  CLEARING_RULES,
  type ClusterChange,
  newUser,
  NO_RIGHTS,
  ruleList,
  userFault,
  type UserRules,
} from '#libs/control/cluster';
import type { GatewayContext } from '../context/gateway-context.js';
import { readRules, type RuleFault } from './read-rules.js';

const ONLY_CHANNELS: UserRules = { ...NO_RIGHTS, root: { ...NO_RIGHTS.root, channels: 'all' } };

/** `words` are the rules as they were sent, with one character per byte. */
export function userChange(context: GatewayContext, name: string, words: readonly string[]): ClusterChange | RuleFault {
  const known = context.users().find((each) => each.name === name);
  const { opensChannels } = context.settings;
  const blank = { ...newUser(name), rules: opensChannels === true ? ONLY_CHANNELS : NO_RIGHTS };
  // This gateway's copy may be out of date. It serves to report errors, and the coordinator applies the edits again.
  const start = known ?? blank;
  const read = readRules(start, words, context.table, opensChannels);
  if ('fault' in read) return read;
  if (known !== undefined && read.edits.includes('new')) return { fault: `the user '${name}' exists already` };
  const initial = known?.isConfigured === true ? start : blank;
  // The cluster may hold this user without rules, and then the edits must start from the configured rules.
  const base = known?.hasConfiguredRules === true ? [...CLEARING_RULES, ...ruleList(start.rules ?? NO_RIGHTS)] : [];
  const edits = [...base, ...read.edits];
  // A coordinator would drop a request with an invalid user without a reply.
  const fault = userFault(read.user);
  return fault === undefined ? context.userStorage.edit({ type: 'ChangeUser', initial, edits }) : { fault };
}
