/**
 * Imports the data that Redis has left in the data folder, before the first client can connect. It does so while the folder has
 * never had a log of HyperCache. A marker file exists from before that log until the imported keys are durable, so an interrupted
 * import is repeated. Redis's files are only read.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Inject, Injectable } from '@nestjs/common';
import { syncFolder } from '#libs/adapters/disk-files';
import { isUsed } from '#libs/control/cluster';
import { GatewayHost } from '#libs/hosts/gateway-host';
import { LOG_FOLDER, TABLE_FILE } from '#libs/hosts/storage-host';
import { DEFAULT_REDIS_FILES, type RedisFiles } from '#libs/server/config';
import { SERVICE_CONTEXT, type ServiceContext, StartError } from '#libs/server/service';
import { checkOwner, recordOwner } from './folder-owner.js';
import { findRedisData, type RedisData } from './redis-data.js';

const MARKER_FILE = 'redis-import.unfinished';

@Injectable()
export class FirstStart {
  private readonly folder: string;
  private readonly marker: string;
  private data: RedisData | undefined;
  /** True until the keys are those of `data`, or none if an interrupted import's files have been taken away. */
  private isPending = false;
  private wasInterrupted = false;

  constructor(
    @Inject(SERVICE_CONTEXT) private readonly context: ServiceContext,
    @Inject(GatewayHost) private readonly gateway: GatewayHost,
  ) {
    const { config, lifecycle, health } = context;
    this.folder = config.persistence.dataDir;
    this.marker = join(this.folder, MARKER_FILE);
    if (config.origin.isDiskless === true) return;
    // A server without persistence neither reads nor writes the folder's keys.
    const files = config.persistence.enabled ? config.origin.redisFiles : undefined;
    lifecycle.onStart('open-folder', "Redis's files", async () => {
      if (files !== undefined) checkOwner(this.folder, files);
      this.plan();
    });
    lifecycle.onStart('import', "Redis's files", async () => {
      await this.run();
      if (files !== undefined) this.claim(files);
    });
    lifecycle.onStop('flush', "Redis's files", async () => {
      if (this.isPending) this.mark(this.fingerprint());
    });
    health.addCheck(() => (this.isPending ? "Redis's data is being imported" : undefined));
  }

  /** A full disk must not stop the start. The next start tries again. */
  private claim(files: RedisFiles): void {
    const { config, logger } = this.context;
    if (!isUsed('folderOwner', config.cluster.featureLevel)) return;
    try {
      recordOwner(this.folder, files);
    } catch (error) {
      logger.log('WARN', 'PERSISTENCE', 'cannot record dbfilename in the data folder', { error });
    }
  }

  private plan(): void {
    const { folder, marker } = this;
    const { origin } = this.context.config;
    const wasInterrupted = (this.wasInterrupted = existsSync(marker));
    // The table also shows an earlier start whose log is missing now. Redis's files are then outdated.
    const wasUsed = [LOG_FOLDER, TABLE_FILE].some((name) => existsSync(join(folder, name)));
    if (wasUsed && !wasInterrupted) return;
    if (wasUsed && !['', this.fingerprint()].includes(readFileSync(marker, 'utf8'))) {
      throw new StartError(
        `${folder} has been used since an import of Redis's data failed. To keep its keys, delete ${MARKER_FILE}. ` +
          "To replace them with Redis's data, empty that file",
      );
    }
    this.data = findRedisData(folder, origin.redisFiles ?? DEFAULT_REDIS_FILES);
    this.isPending = wasInterrupted || this.data !== undefined;
    if (this.isPending) this.mark('');
  }

  /** The marker is empty while this process may change the folder. Afterwards it has the folder's fingerprint. */
  private mark(content: string): void {
    if (!this.context.config.persistence.enabled) return;
    writeFileSync(this.marker, content, { flush: true });
    syncFolder(this.folder);
  }

  /** Changes with each write, also by a release that ignores the marker, and if another data folder is copied in. */
  private fingerprint(): string {
    const log = join(this.folder, LOG_FOLDER);
    const names = existsSync(log) ? readdirSync(log, { recursive: true, encoding: 'utf8' }).toSorted() : [];
    const files = names
      .map((name) => ({ name, stats: statSync(join(log, name)) }))
      .filter(({ stats }) => stats.isFile());
    const list = files.map(({ name, stats }) => `${name} ${stats.size}\n`).join('');
    return createHash('sha256').update(list).digest('hex');
  }

  private async run(): Promise<void> {
    if (!this.isPending) return;
    // Other starts do not load the tools.
    const { replaceKeys } = await import('./replace-keys.js');
    await replaceKeys(this.context, this.gateway, this.data, this.wasInterrupted);
    if (this.context.config.persistence.enabled) {
      rmSync(this.marker);
      syncFolder(this.folder);
    }
    this.isPending = false;
  }
}
