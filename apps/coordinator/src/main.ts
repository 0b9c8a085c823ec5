import { natsBuses, runService } from '#libs/server/service';
import { CoordinatorAppModule } from './coordinator.module.js';

await runService({
  role: 'coordinator',
  connectBuses: natsBuses,
  modules: [CoordinatorAppModule],
  hasBusControllers: true,
});
