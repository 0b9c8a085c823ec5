import type { Logger, Telemetry } from '#libs/foundation/ports';

type RootSampler = 'always_on' | 'always_off' | 'traceidratio';

export interface TelemetryOptions {
  readonly disabled?: boolean;
  /** `otlp`, `zipkin` or `none`, in any case. By default, OTLP is used if there is an endpoint. */
  readonly exporters?: readonly string[];
  /** The OTLP/HTTP endpoint, such as `http://jaeger:4318`. Defaults to OTEL_EXPORTER_OTLP_ENDPOINT. */
  readonly endpoint?: string;
  readonly protocol?: 'http/json' | 'http/protobuf';
  readonly zipkinEndpoint?: string;
  /** The service name, unless `resourceAttributes` or `serviceNameOverride` gives one. */
  readonly serviceName: string;
  /** If not empty, the service name regardless of `resourceAttributes`. */
  readonly serviceNameOverride?: string;
  readonly serviceVersion?: string;
  readonly nodeId: string;
  /** `key=value` pairs, percent-encoded. */
  readonly resourceAttributes?: readonly string[];
  readonly sampler?: RootSampler | `parentbased_${RootSampler}`;
  readonly samplesPerSecond: number;
  /** The fraction of operations that the `traceidratio` samplers select. Default 1. */
  readonly ratio?: number;
  /** How long a collector may take to accept a batch of spans. */
  readonly sendTimeoutMs?: number;
  /** Receives one warning per outage of a collector. */
  readonly logger?: Pick<Logger, 'log'>;
  readonly environment?: Readonly<Record<string, string | undefined>>;
}

/** The telemetry port plus the controls that its owning process needs. */
export interface ManagedTelemetry extends Telemetry {
  /** Changes the rate limit on traces that start in this process. */
  setSamplesPerSecond(samplesPerSecond: number): void;
  /** Sends pending spans. Never rejects, because a lost trace is not a failure. */
  flush(): Promise<void>;
  /** Flushes and stops; spans of later operations are dropped. */
  shutdown(): Promise<void>;
}
