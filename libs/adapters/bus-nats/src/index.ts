// The bus port over NATS connections, and the streams port over JetStream.

export { connectNats } from './connect-nats.js';
export { NatsBus } from './nats-bus.js';
export { NatsConnectError } from './nats-connect-error.js';
export { NatsConnections } from './nats-connections.js';
export { NatsStreams } from './nats-streams.js';
export {
  type NatsBusError,
  type NatsCredentials,
  type NatsErrorKind,
  type NatsOptions,
  type NatsServerEvent,
  type NatsTlsOptions,
  type NeededSubjects,
} from './nats-options.js';
