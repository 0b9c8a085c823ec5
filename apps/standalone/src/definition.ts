import { setUpRest } from '#libs/server/rest';
import { inProcessBuses, type ServiceDefinition } from '#libs/server/service';
import { makeApi } from './api.js';
import { StandaloneAppModule } from './standalone.module.js';

export const STANDALONE: ServiceDefinition = {
  role: 'standalone',
  connectBuses: inProcessBuses,
  modules: [StandaloneAppModule],
  hasBusControllers: true,
  api: makeApi,
  setUpApi: setUpRest,
};
