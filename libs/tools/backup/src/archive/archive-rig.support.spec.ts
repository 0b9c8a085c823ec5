// A cluster and its archive in memory.
import { encodePayload } from '#libs/protocol/rdb';
import { Connection } from '#libs/tools/client';
import { listStores, openStores, type Source } from '#libs/tools/keys';
import { Rig } from '../../../../../test/migration/rig.js';
import { MemoryObjects } from '../objects/object-store.support.spec.js';
import { Archiver } from './archiver.js';
import { checkArchives } from './check-archive.js';
import { openPoint } from './open-point.js';
import { sha256Of } from './point.js';
import type { Schedule } from './schedule.js';

/** One line for each key, so that a key that is restored twice shows. */
async function linesOf(source: Source): Promise<string[]> {
  const lines: string[] = [];
  for await (const { place, keys } of source.batches()) {
    for (const { key, value, expiresAtMs } of keys) {
      lines.push(
        `${place.store} ${place.database} ${Buffer.from(key)} ${expiresAtMs} ${sha256Of(encodePayload(value)).toString('hex', 0, 6)}`,
      );
    }
  }
  await source.close();
  return lines.toSorted();
}

export const mset = (count: number, value: string, prefix = 'key:'): string[] => [
  'MSET',
  ...Array.from({ length: count }, (_, i) => [prefix + i, value]).flat(),
];

export class ArchiveRig extends Rig {
  archiver: Archiver;

  constructor(
    readonly objects = new MemoryObjects(),
    public schedule: Schedule = { everyMs: 60_000, keepMs: 3_600_000 },
    options = {},
  ) {
    super('cluster', options);
    this.archiver = this.newArchiver();
  }

  newArchiver(): Archiver {
    return new Archiver(this.job, this.objects, this.schedule);
  }

  /** Runs the commands, and takes a point. */
  point(...commands: Parameters<Rig['call']>) {
    this.advance(10);
    this.call(...commands);
    return this.archiver.addPoint();
  }

  /** What a full backup would hold now. */
  async live(): Promise<string[]> {
    const connection = await Connection.open(this.server, this.job);
    const stores = await listStores(connection);
    return linesOf(await openStores(this.job, connection, { stores, idleStores: [], isKeyByKey: false })).finally(() =>
      connection.close(),
    );
  }

  async archived(toMs?: number, clusterId?: string): Promise<string[]> {
    return linesOf(await openPoint(this.job, this.objects, { toMs, clusterId }, () => true));
  }

  async report(archiver = this.archiver): Promise<string> {
    const connection = await Connection.open(this.server, this.job);
    await archiver.report(connection).finally(() => connection.close());
    return this.call('HC.BACKUP ARCHIVE');
  }

  check(): Promise<void> {
    return checkArchives(this.job, this.objects, {});
  }

  names(pattern = /./): string[] {
    return [...this.objects.all.keys()].filter((name) => pattern.test(name)).toSorted();
  }
}
