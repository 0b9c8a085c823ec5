/**
 * Test doubles of the ports, for specs only. Time advances and messages are delivered only when the test asks, and all
 * output is recorded.
 */
export { CollectingLogger, type LogLine } from './collecting-logger.js';
export { CollectingTelemetry, type CollectedSpan } from './collecting-telemetry.js';
export { DEFLATE_CODEC } from './deflate-codec.js';
export { FakeSocket } from './fake-socket.js';
export { ManualBus } from './manual-bus.js';
export { ManualNetwork, type Fate, type Rule } from './manual-network.js';
export { ManualTime } from './manual-time.js';
export { SeededRng } from './seeded-rng.js';
