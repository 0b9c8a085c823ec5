import { setUpRest } from '#libs/server/rest';
import { inProcessBuses, runService } from '#libs/server/service';
import { makeApi } from './api.js';
import { greeting } from './greeting.js';
import { StandaloneAppModule } from './standalone.module.js';

await runService({
  role: 'standalone',
  connectBuses: inProcessBuses,
  traceExporter: new URL('../../trace-exporter/src/main.js', import.meta.url),
  modules: [StandaloneAppModule],
  hasBusControllers: true,
  api: makeApi,
  setUpApi: setUpRest,
  greeting,
});
