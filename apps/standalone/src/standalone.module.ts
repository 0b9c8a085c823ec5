import { Module } from '@nestjs/common';
import { CoordinatorModule, GatewayModule, StorageModule } from '#libs/server/service';
import { FirstStart } from './first-start/first-start.js';

/** The three hosts of a cluster in one process, on the in-process bus. */
@Module({ imports: [CoordinatorModule, StorageModule, GatewayModule], providers: [FirstStart] })
export class StandaloneAppModule {}
