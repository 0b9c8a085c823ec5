import type { TelemetryOptions } from '#libs/adapters/telemetry-otel';
import type { HyperCacheConfig, Role } from '#libs/server/config';
import { SOFTWARE_VERSION } from './software-version.js';

/** Maps the `tracing` settings to the options of the telemetry adapter. */
export function telemetryOptions({ tracing }: HyperCacheConfig, role: Role, nodeId: string): TelemetryOptions {
  return {
    disabled: tracing.disabled,
    exporters: tracing.exporters,
    endpoint: tracing.endpoint,
    protocol: tracing.protocol,
    zipkinEndpoint: tracing.zipkinEndpoint,
    serviceName: `hypercache-${role}`,
    serviceNameOverride: tracing.serviceName,
    serviceVersion: SOFTWARE_VERSION,
    nodeId,
    resourceAttributes: tracing.resourceAttributes,
    sampler: tracing.sampler,
    ratio: tracing.sampleRatio,
    samplesPerSecond: tracing.samplesPerSecond,
  };
}
