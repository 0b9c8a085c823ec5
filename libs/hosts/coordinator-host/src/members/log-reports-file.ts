/** The file in which a coordinator keeps the storage nodes' log reports: a CRC-32 (u32), then a `LogReports` message. */
import { decodeLogReports, encodeLogReports, type LogReports } from '#libs/control/cluster';
import { ByteReader, ByteWriter, crc32, DecodeError, unlessMalformed } from '#libs/foundation/kernel';
import type { Disk } from '#libs/foundation/ports';
import { LOG_REPORTS_PATH } from '../group/identity-file.js';

/** The reports are undefined if the file does not exist or cannot be read. */
export function loadLogReports(disk: Disk, done: (error: Error | undefined, saved?: LogReports) => void): void {
  disk.readFile(LOG_REPORTS_PATH, (error, bytes) => {
    if (error !== undefined) return done(error.code === 'not-found' ? undefined : error);
    const saved = unlessMalformed(() => {
      const reader = new ByteReader(bytes);
      const checksum = reader.u32();
      const content = bytes.subarray(reader.offset);
      if (checksum !== crc32(content)) throw new DecodeError('checksum differs');
      return decodeLogReports(content);
    }, done);
    if (saved !== undefined) done(undefined, saved);
  });
}

export function saveLogReports(disk: Disk, reports: LogReports, done: (error: Error | undefined) => void): void {
  const content = encodeLogReports(reports);
  const writer = new ByteWriter();
  writer.u32(crc32(content));
  writer.bytes(content);
  disk.writeFileAtomic(LOG_REPORTS_PATH, writer.toBytes(), done);
}
