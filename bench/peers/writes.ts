/** Write amplification: bytes written per byte of key and value, for the log or AOF alone and for everything on disk. */
import { setTimeout as sleep } from 'node:timers/promises';
import { writtenBytes } from '../lib/process-usage.js';
import { progress } from '../lib/suite.js';
import { formatCount, left, right } from '../lib/table.js';
import { runClosedLoop, storeKeys } from './load/closed-loop.js';
import { drawKeys, keyRange } from './load/keys.js';
import { KEY_BYTES, SET } from './load/protocol.js';
import { captioned, optional, WORKLOAD, type Part } from './part.js';
import { infoOf, waitForRewrite } from './server-info.js';
import { labelOf, type SubjectName } from './subject-names.js';
import type { Subject } from './subjects.js';

interface WritesRow {
  readonly subject: SubjectName;
  /** The growth of the log or AOF, without checkpoints and rewrites. */
  readonly logPerByte: number;
  /** Everything that the kernel counts as written to a disk. Undefined off Linux and on a file system in memory. */
  readonly diskPerByte: number | undefined;
  readonly rewrites: number;
}

/** Enough for at least two checkpoints with the default `persistence.checkpoint_bytes`. */
const SETS = 5_000_000;
const QUICK_SETS = 100_000;
const PIPELINE = 16;
const ENTRY_BYTES = KEY_BYTES + WORKLOAD.valueBytes;
/** Longer than the interval of `everysec`. */
const FLUSH_WAIT_MS = 1_200;

async function countersOf(subject: Subject): Promise<{ logBytes: number; rewrites: number; diskBytes: number }> {
  await sleep(FLUSH_WAIT_MS);
  await waitForRewrite(subject);
  const info = await infoOf(subject, 'persistence');
  const diskBytes = writtenBytes(subject.members[0].pid) ?? 0;
  return { logBytes: info('aof_current_size'), rewrites: info('aof_rewrites'), diskBytes };
}

async function measureSubject(subject: Subject, sets: number): Promise<WritesRow> {
  const empty = await countersOf(subject);
  await storeKeys(subject, keyRange(0, WORKLOAD.keys), WORKLOAD.valueBytes);
  const filled = await countersOf(subject);
  if (filled.rewrites !== empty.rewrites)
    throw new Error(`${subject.name} rewrote its log while its growth was measured`);
  const keys = drawKeys('uniform', WORKLOAD.keys, sets);
  await runClosedLoop(subject, { ...WORKLOAD, command: SET, pipeline: PIPELINE, keys, maxRequests: sets });
  const end = await countersOf(subject);
  const diskBytes = end.diskBytes - filled.diskBytes;
  return {
    subject: subject.name,
    logPerByte: (filled.logBytes - empty.logBytes) / (WORKLOAD.keys * ENTRY_BYTES),
    diskPerByte: diskBytes > 0 ? diskBytes / (sets * ENTRY_BYTES) : undefined,
    rewrites: end.rewrites - filled.rewrites,
  };
}

export const writes: Part = {
  subjects: ['standalone', 'valkey-aof', 'redis-aof'],
  async measure({ options, subjects, versions, runner }) {
    const sets = options.quick ? QUICK_SETS : SETS;
    const rows: WritesRow[] = [];
    for (const name of subjects) {
      progress(`writes: ${name}`);
      rows.push(await runner.run([name], ([subject]) => measureSubject(subject, sets)));
    }
    const report = captioned(
      `Bytes written per byte of key and value, for ${KEY_BYTES}-byte keys and ${WORKLOAD.valueBytes}-byte values. The total ` +
        `covers ${formatCount(sets)} overwrites of ${formatCount(WORKLOAD.keys)} keys, and includes checkpoints and AOF ` +
        'rewrites at their default thresholds.',
      [left('Subject'), right('Log or AOF alone'), right('Total to disk'), right('Checkpoints or rewrites')],
      rows.map(({ subject, logPerByte, diskPerByte, rewrites }) => [
        labelOf(subject, versions),
        optional(logPerByte, 2),
        optional(diskPerByte, 2),
        String(rewrites),
      ]),
    );
    return { report, stored: { options: { ...WORKLOAD, sets, pipeline: PIPELINE }, rows } };
  },
};
