/** Users as protobuf: the same message in tables, in requests for changes and in events. */
import { create, toBinary } from '@bufbuild/protobuf';
import { hexBytes, hexText } from '#libs/foundation/kernel';
import { check, decodeMessage } from './decode.js';
import { TableUserSchema, type TableUser as UserMessage } from '../generated/hypercache/control/v1/cluster_table_pb.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { type ClusterUser, userFault } from '../users/user.js';

const BOUNDS = { maxBytes: 1024, maxOccurrences: { 4: CLUSTER_LIMITS.maxPasswords } };

export function fromUser({ passwordHashes, ...user }: ClusterUser) {
  return { ...user, passwordHashes: passwordHashes.map(hexBytes) };
}

/** Throws DecodeError. */
export function toUser({ name, isEnabled, isOpen, passwordHashes }: UserMessage): ClusterUser {
  const user = { name, isEnabled, isOpen, passwordHashes: passwordHashes.map(hexText) };
  const fault = userFault(user);
  check(fault === undefined, `a user: ${fault}`);
  return user;
}

export function encodeUser(user: ClusterUser): Uint8Array {
  return toBinary(TableUserSchema, create(TableUserSchema, fromUser(user)));
}

/** Throws DecodeError. */
export function decodeUser(bytes: Uint8Array): ClusterUser {
  return toUser(decodeMessage(TableUserSchema, bytes, BOUNDS));
}
