// The direct carrier: a bus that sends point-to-point messages over TCP or TLS connections between nodes, and all other
// messages over the bus that it wraps.

export { DirectBus } from './direct-bus.js';
export { DIRECT_BOUNDS, type DirectBounds, type DirectEvent, type DirectRoutes } from './direct-options.js';
