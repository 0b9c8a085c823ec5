import { natsBuses, runService } from '#libs/server/service';
import { StorageNodeAppModule } from './storage-node.module.js';

await runService({
  role: 'storage-node',
  connectBuses: natsBuses,
  busyReporter: new URL('../../busy-reporter/src/main.js', import.meta.url),
  levelProcess: new URL('../../level-process/src/main.js', import.meta.url),
  traceExporter: new URL('../../trace-exporter/src/main.js', import.meta.url),
  modules: [StorageNodeAppModule],
  hasBusControllers: false,
});
