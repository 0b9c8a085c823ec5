// The Nest wiring shared by all services: host modules, buses, health and metrics endpoints, and the order of startup
// and shutdown.

import 'reflect-metadata';

export { ApiModule } from './modules/api.module.js';
export { inProcessBuses, natsBuses, type Buses } from './bus/buses.js';
export { CoordinatorModule } from './modules/coordinator.module.js';
export { GatewayModule } from './modules/gateway.module.js';
export { InjectedFaults } from './faults/injected-faults.js';
export type { ReadyReport } from './lifecycle/ready-report.js';
export { makeRest } from './modules/make-rest.js';
export { natsOptions } from './bus/nats-settings.js';
export { REDIS_READY_TEXT, runService, type RunOptions, type ServiceProcess } from './run-service.js';
export { StartError } from './listeners/ports.js';
export { CONFIG, LOGGER, SERVICE_CONTEXT, type ServiceContext } from './service-context.js';
export { SOFTWARE_VERSION } from './software-version.js';
export { startService, type RunningService, type ServiceDefinition } from './start-service.js';
export { StorageModule } from './modules/storage.module.js';
export type { BusyReporterData } from './bus/busy-reporter-thread.js';
