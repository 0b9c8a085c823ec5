/** Builds the cluster change for ACL SETUSER, as far as the cluster's feature level allows it. */
import {
  CLEARING_RULES,
  type ClusterChange,
  FEATURES,
  isLoginEdit,
  isUnrestricted,
  isUsed,
  newUser,
  NO_RIGHTS,
  ruleList,
  userFault,
} from '#libs/control/cluster';
import type { GatewayContext } from '../context/gateway-context.js';
import { readRules, type RuleFault } from './read-rules.js';

/** The rules that releases without ACL rules accept, besides those for logins. They stand for what every user has there. */
const EVERYTHING = /^(?:~\*|allkeys|&\*|allchannels|\+@all|allcommands|clearselectors)$/i;
const LOGIN_RULE = /^(?:[<>#!]|(?:on|off|nopass|resetpass|reset)$)/i;

/** `words` are the rules as they were sent, with one character per byte. */
export function userChange(context: GatewayContext, name: string, words: readonly string[]): ClusterChange | RuleFault {
  const { featureLevel } = context.cluster;
  const known = context.users().find((each) => each.name === name);
  // This gateway's copy may be out of date. It serves to report errors, and the coordinator applies the edits again.
  const start = known ?? { ...newUser(name), rules: NO_RIGHTS };
  const read = readRules(start, words, context.table);
  if ('fault' in read) return read;
  // A coordinator would drop a request with an invalid user without a reply.
  const fault = userFault(read.user);
  if (fault !== undefined) return { fault };
  const isConfigured = known?.isConfigured === true;
  if (isUsed('userRules', featureLevel)) {
    const initial = isConfigured ? start : { ...newUser(name), rules: NO_RIGHTS };
    // The cluster may hold this user without rules, and then the edits must start from the configured rules.
    const base = known?.hasConfiguredRules === true ? [...CLEARING_RULES, ...ruleList(start.rules ?? NO_RIGHTS)] : [];
    return { type: 'ChangeUser', initial, edits: [...base, ...read.edits] };
  }
  const isAsBefore = words.every((word) => LOGIN_RULE.test(word) || EVERYTHING.test(word));
  const isRestricted = !isUnrestricted(known?.rules) || (!isAsBefore && !isUnrestricted(read.user.rules));
  // Without a table the level is 0, and the change is refused as unavailable.
  if (isRestricted && featureLevel > 0) return { fault: levelFault(featureLevel) };
  return { type: 'ChangeUser', initial: isConfigured ? start : newUser(name), edits: read.edits.filter(isLoginEdit) };
}

function levelFault(featureLevel: number): string {
  return (
    `ACL rules that restrict a user need feature level ${FEATURES.userRules}, and the cluster is at ${featureLevel}: ` +
    'upgrade all nodes and remove cluster.feature_level'
  );
}
