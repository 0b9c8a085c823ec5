/** Memory per key beyond key and value. It is the growth between two key counts, so a server's fixed memory does not count. */
import { progress } from '../lib/suite.js';
import { formatCount, left, right } from '../lib/table.js';
import { settledBytes } from '../memory/measure-resident.js';
import { storeKeys } from './load/closed-loop.js';
import { keyRange } from './load/keys.js';
import { KEY_BYTES } from './load/protocol.js';
import { captioned, optional, WORKLOAD, type Part } from './part.js';
import { infoOf, waitForRewrite } from './server-info.js';
import { labelOf, type SubjectName } from './subject-names.js';
import type { Subject } from './subjects.js';

interface KeyCounts {
  readonly fromKeys: number;
  readonly toKeys: number;
}

interface MemoryRow {
  readonly subject: SubjectName;
  readonly residentPerKey: number;
  /** By `used_memory`, which Memcached does not have. */
  readonly accountedPerKey: number | undefined;
}

const FULL: KeyCounts = { fromKeys: 1_000_000, toKeys: 4_000_000 };
const QUICK: KeyCounts = { fromKeys: 50_000, toKeys: 200_000 };

async function usageOf(subject: Subject): Promise<{ resident: number; accounted: number | undefined }> {
  await waitForRewrite(subject);
  const resident = await settledBytes(subject.members[0].pid);
  const accounted = subject.protocol === 'resp' ? (await infoOf(subject, 'memory'))('used_memory') : undefined;
  return { resident, accounted };
}

async function measureSubject(subject: Subject, { fromKeys, toKeys }: KeyCounts): Promise<MemoryRow> {
  const { valueBytes } = WORKLOAD;
  await storeKeys(subject, keyRange(0, fromKeys), valueBytes);
  const before = await usageOf(subject);
  await storeKeys(subject, keyRange(fromKeys, toKeys), valueBytes);
  const after = await usageOf(subject);
  const perKey = (growth: number): number => growth / (toKeys - fromKeys) - KEY_BYTES - valueBytes;
  return {
    subject: subject.name,
    residentPerKey: perKey(after.resident - before.resident),
    accountedPerKey: after.accounted === undefined ? undefined : perKey(after.accounted - (before.accounted ?? 0)),
  };
}

export const memory: Part = {
  // A storage node stores entries as standalone does, and an AOF does not change a peer's entries.
  subjects: ['standalone', 'valkey', 'redis', 'memcached'],
  async measure({ options, subjects, versions, runner }) {
    const counts = options.quick ? QUICK : FULL;
    const rows: MemoryRow[] = [];
    for (const name of subjects) {
      progress(`memory: ${name}`);
      rows.push(await runner.run([name], ([subject]) => measureSubject(subject, counts)));
    }
    const report = captioned(
      `Bytes per key beyond a ${KEY_BYTES}-byte key and a ${WORKLOAD.valueBytes}-byte value, from the growth between ` +
        `${formatCount(counts.fromKeys)} and ${formatCount(counts.toKeys)} keys:`,
      [left('Subject'), right('Resident memory'), right('Accounted (`used_memory`)')],
      rows.map((row) => [
        labelOf(row.subject, versions),
        optional(row.residentPerKey, 1),
        optional(row.accountedPerKey, 1),
      ]),
    );
    return { report, stored: { options: { ...counts, keyBytes: KEY_BYTES, valueBytes: WORKLOAD.valueBytes }, rows } };
  },
};
