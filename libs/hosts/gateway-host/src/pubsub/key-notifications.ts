/**
 * Keyspace notifications name keys, so a subscriber receives only those for keys, stores and databases that its user may read. A
 * user that is confined to a named store also receives them under the database number alone, as from a server of its own.
 */
import type { Permissions } from '#libs/commands';
import { DEFAULT_STORE_NAME } from '#libs/control/cluster';
import { concatBytes, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import type { ClusterPort } from '../cluster-port/cluster-port.js';
import type { Publication } from './message-writer.js';

/** The start of a notification's channel. It holds a database of `default`, a store, or a store and a database. */
const CHANNEL_START = /^__key(space|event)@(?:(?:(\d+)|([\w.-]+)(?:\/(\d+))?)__:)?/;
const MAX_CHANNEL_START_BYTES = 96;
const UNDERSCORE = 0x5f;

export interface KeyNotification {
  /** Undefined if the channel cannot be parsed. */
  readonly store: string | undefined;
  readonly database: number;
  readonly key: Uint8Array;
  /** The channel up to the key or the event. */
  readonly start: string;
  /** The same with only the database number. Undefined for the store `default`. */
  readonly numberedStart: string | undefined;
}

/** Returns undefined for a message to an ordinary channel. */
export function notificationOf(publication: Publication): KeyNotification | undefined {
  const { buffer, channelOffset, channelLength, messageOffset, messageLength } = publication;
  if (buffer[channelOffset] !== UNDERSCORE) return undefined;
  const match = CHANNEL_START.exec(latin1Text(buffer, channelOffset, Math.min(channelLength, MAX_CHANNEL_START_BYTES)));
  if (match === null) return undefined;
  const [start, kind, ofDefault, name, database = '0'] = match;
  const key =
    kind === 'event'
      ? buffer.subarray(messageOffset, messageOffset + messageLength)
      : buffer.subarray(channelOffset + start.length, channelOffset + channelLength);
  return {
    store: ofDefault ? DEFAULT_STORE_NAME : name,
    database: Number(ofDefault ?? database),
    key,
    start,
    numberedStart: name && `__key${kind}@${database}__:`,
  };
}

/** Returns a copy of a notification whose channel begins with `start` instead. */
export function renamed(publication: Publication, notification: KeyNotification, start: string): Publication {
  const { buffer, channelOffset, channelLength, messageOffset, messageLength } = publication;
  const rest = buffer.subarray(channelOffset + notification.start.length, channelOffset + channelLength);
  const bytes = concatBytes([latin1Bytes(start), rest, buffer.subarray(messageOffset, messageOffset + messageLength)]);
  const end = start.length + rest.length;
  return { buffer: bytes, channelOffset: 0, channelLength: end, messageOffset: end, messageLength };
}

export function isNotificationFor(port: ClusterPort, publication: Publication): boolean {
  const notification = notificationOf(publication);
  return (
    notification === undefined ||
    mayReceive(
      { showsKey: (store, buffer, offset, length) => port.advertisesKey(store, buffer, offset, length) },
      notification,
    )
  );
}

export function mayReceive(
  rights: Pick<Permissions, 'showsKey'> | undefined,
  { store, database, key }: KeyNotification,
): boolean {
  return rights === undefined || (store !== undefined && rights.showsKey(store, key, 0, key.length, database));
}
