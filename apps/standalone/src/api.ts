import type { DynamicModule, INestApplicationContext } from '@nestjs/common';
import { ApiModule, makeRest, type ServiceContext } from '#libs/server/service';

/** Creates the module that the HTTP port serves. */
export async function makeApi(context: ServiceContext, app: INestApplicationContext): Promise<DynamicModule> {
  return ApiModule.register(context, makeRest(context, app));
}
