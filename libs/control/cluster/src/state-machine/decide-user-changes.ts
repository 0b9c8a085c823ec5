/** Decides changes to the gateways' users. */
import type { ClusterChange } from '../messages/cluster-change.js';
import type { Refusal } from './cluster-command.js';
import type { ClusterEvent } from './cluster-event.js';
import type { ClusterTable } from '../table/cluster-table.js';
import { refusedAs as refused } from './decide-parts.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { editedUser } from '../users/user-edits.js';
import { type ClusterUser, isSameUser, storedRules, userBytes, userFault } from '../users/user.js';
import { levelError } from '../versions.js';

type UserChange = Extract<ClusterChange, { readonly type: 'ChangeUser' | 'RemoveUser' }>;

const DATABASE_RULE = /(?:^\(?|\s\(?)(?:db=|alldbs|resetdbs)/i;

/** Returns undefined if there is nothing to do. */
export function decideUserChange(
  { users = [], featureLevel }: ClusterTable,
  requestId: string,
  change: UserChange,
): ClusterEvent | Refusal | undefined {
  if (change.type === 'RemoveUser') {
    const { name } = change;
    return users.some((user) => user.name === name) ? { type: 'UserRemoved', name, requestId } : undefined;
  }
  const { initial, edits, newBasis } = change;
  const tooEarly = levelError('a rule for databases', 'databaseRules', featureLevel);
  if (tooEarly !== undefined && [storedRules(initial), ...edits].some((text) => DATABASE_RULE.test(text)))
    return refused('invalid', tooEarly.slice('ERR '.length));
  const before = users.find(({ name }) => name === initial.name);
  const equalsStored = (other: ClusterUser): boolean =>
    before !== undefined && isSameUser(before, other) && before.basis === other.basis;
  if (newBasis !== undefined) {
    return equalsStored(initial)
      ? { type: 'UserChanged', user: { ...initial, basis: newBasis }, requestId }
      : undefined;
  }
  const user = withMarksOf(initial, edits.reduce(editedUser, before ?? initial));
  if (edits.includes('new') && before !== undefined && before.isRemoved !== true)
    return refused('exists', `the user '${user.name}' exists already`);
  const fault = userFault(user);
  if (fault !== undefined) return refused('invalid', fault);
  const { maxUsersBytes } = CLUSTER_LIMITS;
  const after = [...users.filter((each) => each !== before), user];
  const grows = before === undefined || userBytes(user) > userBytes(before);
  if (grows && after.reduce((bytes, each) => bytes + userBytes(each), 0) > maxUsersBytes)
    return refused('full', `the names, passwords and rules of all users together have at most ${maxUsersBytes} bytes`);
  return equalsStored(user) ? undefined : { type: 'UserChanged', user, requestId };
}

function withMarksOf({ basis, isRemoved }: ClusterUser, user: ClusterUser): ClusterUser {
  const { basis: _basis, isRemoved: _isRemoved, ...plain } = user;
  return { ...plain, ...(basis !== undefined && { basis }), ...(isRemoved === true && { isRemoved }) };
}
