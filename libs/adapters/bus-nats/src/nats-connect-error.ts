export type NatsConnectErrorReason = 'unreachable' | 'unauthorized' | 'configuration' | 'aborted';

/** The initial connection to NATS failed. */
export class NatsConnectError extends Error {
  override readonly name = 'NatsConnectError';
  constructor(
    readonly reason: NatsConnectErrorReason,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}
