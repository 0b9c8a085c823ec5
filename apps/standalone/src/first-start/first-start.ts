/**
 * Imports the data that Redis has left in the data folder, before the first client can connect. It does so while the folder has
 * no log of HyperCache. A marker file exists from before that log until the imported keys are durable, so an interrupted import
 * is repeated. Redis's files are only read.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Inject, Injectable } from '@nestjs/common';
import { syncFolder } from '#libs/adapters/disk-files';
import { GatewayHost } from '#libs/hosts/gateway-host';
import { LOG_FOLDER } from '#libs/hosts/storage-host';
import { DEFAULT_REDIS_FILES } from '#libs/server/config';
import { SERVICE_CONTEXT, type ServiceContext } from '#libs/server/service';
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
    lifecycle.onStart('open-folder', "Redis's files", async () => this.plan());
    lifecycle.onStart('import', "Redis's files", () => this.run());
    health.addCheck(() => (this.isPending ? "Redis's data is being imported" : undefined));
  }

  private plan(): void {
    const { folder, marker } = this;
    const { origin, persistence } = this.context.config;
    const wasInterrupted = (this.wasInterrupted = existsSync(marker));
    if (!wasInterrupted && existsSync(join(folder, LOG_FOLDER))) return;
    this.data = findRedisData(folder, origin.redisFiles ?? DEFAULT_REDIS_FILES);
    this.isPending = wasInterrupted || this.data !== undefined;
    if (!this.isPending || wasInterrupted || !persistence.enabled) return;
    writeFileSync(marker, '', { flush: true });
    syncFolder(folder);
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
