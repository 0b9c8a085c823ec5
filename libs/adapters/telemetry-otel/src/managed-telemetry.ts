import type { Telemetry } from '#libs/foundation/ports';

export interface TelemetryOptions {
  /**
   * The OTLP/HTTP endpoint, such as `http://jaeger:4318`. Defaults to OTEL_EXPORTER_OTLP_ENDPOINT. If neither is set,
   * tracing is off.
   */
  readonly endpoint?: string;
  readonly serviceName: string;
  readonly nodeId: string;
  readonly samplesPerSecond: number;
  /** The fraction of operations starting in this process that are eligible for sampling. Default 1. */
  readonly ratio?: number;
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
