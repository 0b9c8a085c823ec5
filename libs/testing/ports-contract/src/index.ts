/** Contract test suites for the ports. Every implementation of a port, real or simulated, runs the same suite. */
export { busContract } from './bus.contract.js';
export type { BusFixture, BusHarness } from './bus-fixture.js';
export { codecContract } from './codec.contract.js';
export { digestsContract } from './digests.contract.js';
export { stemmersContract } from './stemmers.contract.js';
export { diskContract, type DiskHarness } from './disk.contract.js';
export { orderedStoreContract, type OrderedStoreHarness } from './ordered-store.contract.js';
export { frameCodecContract } from './frame-codec.contract.js';
export { rngContract } from './rng.contract.js';
export { timeContract, type TimeHarness } from './time.contract.js';
export { loggerContract, type LoggedLine, type LoggerHarness } from './logger.contract.js';
export { telemetryContract, type TelemetryHarness } from './telemetry.contract.js';
export {
  clientSocketContract,
  type ClientPeer,
  type ClientSocketHarness,
  type RecordedSession,
} from './client-socket.contract.js';
export { runScript, type ScriptCall, scriptCode, scriptResult, scriptsContract } from './scripts.contract.js';
