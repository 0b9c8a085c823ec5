import { setUpRest } from '#libs/server/rest';
import { natsBuses, runService } from '#libs/server/service';
import { makeApi } from './api.js';
import { GatewayAppModule } from './gateway.module.js';

await runService({
  role: 'gateway',
  connectBuses: natsBuses,
  busyReporter: new URL('../../busy-reporter/src/main.js', import.meta.url),
  traceExporter: new URL('../../trace-exporter/src/main.js', import.meta.url),
  modules: [GatewayAppModule],
  hasBusControllers: false,
  api: makeApi,
  setUpApi: setUpRest,
});
