/** Users as protobuf: the same message in tables, in change requests and in events. */
import { hexBytes, hexText, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { check, decodeMessage } from './decode.js';
import { encodeMessage } from './encode.js';
import { TableUserSchema, type TableUser as UserMessage } from '../generated/hypercache/control/v1/cluster_table_pb.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { parseRulesText } from '../users/user-rules.js';
import { type ClusterUser, storedRules, userFault } from '../users/user.js';

const BOUNDS = {
  maxBytes: 1024 + CLUSTER_LIMITS.maxUserRulesBytes,
  maxOccurrences: { 4: CLUSTER_LIMITS.maxPasswords },
};

export function fromUser(user: ClusterUser) {
  return { ...user, passwordHashes: user.passwordHashes.map(hexBytes), rules: latin1Bytes(storedRules(user)) };
}

/** Throws DecodeError. */
export function toUser(message: UserMessage): ClusterUser {
  const { name, isEnabled, isOpen, passwordHashes, rules: text, basis, isRemoved } = message;
  check(text.length <= CLUSTER_LIMITS.maxUserRulesBytes, 'a user: the rules are too long');
  const rules = text.length === 0 ? undefined : parseRulesText(latin1Text(text, 0, text.length));
  check(text.length === 0 || rules !== undefined, 'a user: unknown rule');
  const user = {
    name,
    isEnabled,
    isOpen,
    passwordHashes: passwordHashes.map(hexText),
    ...(rules && { rules }),
    ...(basis !== 0 && { basis }),
    ...(isRemoved && { isRemoved }),
  };
  const fault = userFault(user);
  check(fault === undefined, `a user: ${fault}`);
  return user;
}

export function encodeUser(user: ClusterUser): Uint8Array {
  return encodeMessage(TableUserSchema, fromUser(user));
}

/** Throws DecodeError. */
export function decodeUser(bytes: Uint8Array): ClusterUser {
  return toUser(decodeMessage(TableUserSchema, bytes, BOUNDS));
}
