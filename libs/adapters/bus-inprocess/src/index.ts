// The bus port within one process, with NATS subject semantics. Standalone mode uses it instead of a NATS server.

export { InProcessBroker, type InProcessOptions } from './in-process-broker.js';
export { InProcessBus } from './in-process-bus.js';
export { type Route, type Subscriber } from './subscription-index.js';
