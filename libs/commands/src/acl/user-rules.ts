/** The rules of ACL SETUSER. Users have no permissions of their own here, so of those there is only everything. */
import { type ClusterUser, isUserEdit, passwordHash, type UserEdit } from '#libs/control/cluster';
import { latin1Bytes } from '#libs/foundation/kernel';

/** Undefined where the rule changes nothing; a fault is in Redis's words where it has some. */
type Outcome = UserEdit | undefined | { readonly fault: string };

/** What everybody may do, and who begins anew with nothing is given when it is enabled. */
const EVERYTHING = new Set(['~*', 'allkeys', '&*', 'allchannels', '+@all', 'allcommands', 'clearselectors']);
const HASH_FAULT = 'The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters';
const UNKNOWN_PASSWORD = 'The password you are trying to remove from the user does not exist';
const NO_PERMISSIONS =
  'users may use all commands, keys and channels here; allowed are on, off, nopass, resetpass, reset, ' +
  '>password, <password, #hash, !hash, ~*, &* and +@all';

/** What a rule does to a user. `rule` as it was sent, one char per byte. */
export function editOfRule(user: ClusterUser, rule: string): Outcome {
  if (EVERYTHING.has(rule.toLowerCase())) return undefined;
  const edit = normalized(rule);
  if (!isUserEdit(edit)) return { fault: /^[#!]/.test(edit) ? HASH_FAULT : NO_PERMISSIONS };
  const isUnknown = edit.startsWith('!') && !user.passwordHashes.includes(edit.slice(1));
  return isUnknown ? { fault: UNKNOWN_PASSWORD } : edit;
}

/** Words in lower case, and passwords as hashes: they do not leave the gateway. */
function normalized(rule: string): string {
  const kind = rule[0];
  if (kind === '>' || kind === '<') return (kind === '>' ? '#' : '!') + passwordHash(latin1Bytes(rule.slice(1)));
  return kind === '#' || kind === '!' ? rule : rule.toLowerCase();
}
