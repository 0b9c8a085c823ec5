/** Decides changes to the gateways' users. */
import type { ClusterChange } from '../messages/cluster-change.js';
import type { Refusal } from './cluster-command.js';
import type { ClusterEvent } from './cluster-event.js';
import type { ClusterTable } from '../table/cluster-table.js';
import { refusedAs as refused } from './decide-parts.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { editedUser } from '../users/user-edits.js';
import { type ClusterUser, isSameUser, storedRules, userFault } from '../users/user.js';

type UserChange = Extract<ClusterChange, { readonly type: 'ChangeUser' | 'RemoveUser' }>;

/** Returns undefined if there is nothing to do. */
export function decideUserChange(
  { users = [] }: ClusterTable,
  requestId: string,
  change: UserChange,
): ClusterEvent | Refusal | undefined {
  if (change.type === 'RemoveUser') {
    const { name } = change;
    return users.some((user) => user.name === name) ? { type: 'UserRemoved', name, requestId } : undefined;
  }
  const { initial, edits, newBasis } = change;
  const before = users.find(({ name }) => name === initial.name);
  const equalsStored = (other: ClusterUser): boolean =>
    before !== undefined && isSameUser(before, other) && before.basis === other.basis;
  if (newBasis !== undefined) {
    return equalsStored(initial)
      ? { type: 'UserChanged', user: { ...initial, basis: newBasis }, requestId }
      : undefined;
  }
  const user = withMarksOf(initial, edits.reduce(editedUser, before ?? initial));
  const fault = userFault(user);
  if (fault !== undefined) return refused('invalid', fault);
  if (before === undefined && users.length >= CLUSTER_LIMITS.maxUsers) {
    return refused('full', `${CLUSTER_LIMITS.maxUsers} users have been changed already, and no more are allowed`);
  }
  const { maxUserRulesBytesInAll } = CLUSTER_LIMITS;
  const after = [...users.filter((each) => each !== before), user];
  if (after.reduce((bytes, each) => bytes + storedRules(each).length, 0) > maxUserRulesBytesInAll) {
    return refused('full', `the rules of all users together have at most ${maxUserRulesBytesInAll} bytes`);
  }
  return equalsStored(user) ? undefined : { type: 'UserChanged', user, requestId };
}

function withMarksOf({ basis, isRemoved }: ClusterUser, user: ClusterUser): ClusterUser {
  const { basis: _basis, isRemoved: _isRemoved, ...plain } = user;
  return { ...plain, ...(basis !== undefined && { basis }), ...(isRemoved === true && { isRemoved }) };
}
