// Every stored or sent format declares its version, and a reader refuses a later version by name. File formats are
// tested beside their readers: in event-log, raft-log, ownership-files, coordinator-host and
// storage-host/src/persistence.
import {
  ChangeFields,
  ChangeReader,
  decodeChangesAsked,
  encodeChangesAsked,
  FIRST_ID,
  writeChange,
} from '#libs/data/change-feed';
import { decodePingRequest, encodePingRequest } from '#libs/control/cluster';
import { decodeSuffixAsked, encodeSuffixAsked } from '#libs/durability/conflicts';
import { EventBatch, EventReader } from '#libs/data/events';
import { encodeFilterCopy, FilterCopy } from '#libs/data/filter';
import { BEGINNING, encodeLeftOut, entryPrefix, readVersion, versionKey } from '#libs/data/history';
import { ByteWriter, UnsupportedVersionError } from '#libs/foundation/kernel';
import { decodeOwnership, encodeOwnership } from '#libs/durability/ownership';
import { decodeMessage, encodeMessage } from '#libs/control/raft';
import { decodeRepairAsked, encodeRepairAsked } from '#libs/durability/replication';
import { FRAME_HEADER_BYTES, readFrameType } from '#libs/protocol/wire';

const KEY = Uint8Array.of(1);
const VERSION_KEY = versionKey(entryPrefix(0, 0, 0, KEY, 0, 1), BEGINNING);
const REPAIR = encodeRepairAsked({ begin: 'all' });
const SUFFIX = encodeSuffixAsked({ group: 0, after: { epoch: 1, sequence: 1 }, maxBytes: 1, vector: [] });
const FILTER = encodeFilterCopy({ slots: 100, bits: 8, words: new Uint32Array(27) }, '1');

function event(): Uint8Array {
  const batch = new EventBatch();
  batch.partitionDropped(0);
  return batch.writer.toBytes();
}

function change(): Uint8Array {
  const writer = new ByteWriter();
  writeChange(writer, new ChangeFields());
  return writer.toBytes();
}

function advance(reader: EventReader | ChangeReader, bytes: Uint8Array): void {
  reader.open(bytes);
  reader.advance();
}

const PAYLOAD = FRAME_HEADER_BYTES;

describe('a later version is refused, with both versions and the remedy:', () => {
  it.each<[name: string, bytes: Uint8Array, versionAt: number, read: (bytes: Uint8Array) => unknown]>([
    ['a frame', REPAIR, 4, readFrameType],
    ['a message about repair', REPAIR, PAYLOAD, decodeRepairAsked],
    ['a message about a suffix', SUFFIX, PAYLOAD, decodeSuffixAsked],
    [
      'a message of feeds',
      encodeChangesAsked({ storeId: 0, after: FIRST_ID, maxBytes: 1 }),
      PAYLOAD,
      decodeChangesAsked,
    ],
    [
      'an ownership message',
      encodeOwnership({ type: 'renew', from: 's1', round: 1, records: [{ partition: 0, epoch: 1 }] }),
      PAYLOAD,
      (bytes) => decodeOwnership(bytes, 1),
    ],
    ['a Raft message', encodeMessage('x', { type: 'timeout-now', from: 1, to: 2, term: 1 }), PAYLOAD, decodeMessage],
    ['PingRequest', encodePingRequest({ incarnation: 1 }), 1, decodePingRequest],
    ['an event record', event(), 4, (bytes) => advance(new EventReader(), bytes)],
    ['a change', change(), 4, (bytes) => advance(new ChangeReader(), bytes)],
    ['a history', encodeLeftOut(1, { type: 1, expiresAtMs: 0 }), 0, (bytes) => readVersion(VERSION_KEY, bytes)],
    ['a copy of a filter', FILTER, 0, (bytes) => FilterCopy.decode(bytes, 0, bytes.length)],
  ])('%s', (name, bytes, versionAt, read) => {
    expect(() => read(bytes)).not.toThrow();
    const later = bytes.with(versionAt, 9);
    expect(() => read(later)).toThrow(UnsupportedVersionError);
    const words = `^${name} has format version 9, and this release reads 1( to [2-6])?: start the release that wrote it, or a later one$`;
    expect(() => read(later)).toThrow(new RegExp(words));
  });
});
