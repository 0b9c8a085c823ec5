import { BOUNDS, parseOutputLimit } from '#libs/foundation/kernel';
import { BytesSetting, IntegerSetting, MillisecondsSetting, OutputLimitSetting } from '../schema/setting-types.js';

const KIB = 1_024;
const MIB = 1_024 * KIB;
const GIB = 1_024 * MIB;
const MAX_OUTPUT_BYTES = 4 * GIB;

/** The limits that operators can change. The fixed ones are defined in libs/foundation/kernel/src/bounds.ts. */
export class LimitsConfig {
  @MillisecondsSetting({
    doc: 'Deadline of a request. Large requests get more time; see `transfer_bytes_per_second`.',
    env: ['HC_REQUEST_TIMEOUT_MS'],
    flag: 'request-timeout-ms',
    min: 10,
    max: 600_000,
    runtime: true,
  })
  requestTimeoutMs = 2_000;

  @MillisecondsSetting({
    doc: 'How much longer than its deadline a request, lock or transfer waits while a node is busy with long work, and a request for a failover or for NATS; 0 for not at all.',
    min: 0,
    max: 3_600_000,
    runtime: true,
  })
  maxPauseMs = 60_000;

  @BytesSetting({
    doc: 'Transfer rate assumed to extend the deadline of requests with values of 4mb or more.',
    min: 64 * KIB,
    max: GIB,
    runtime: true,
  })
  transferBytesPerSecond: number = BOUNDS.transferBytesPerSecond;

  @MillisecondsSetting({
    doc: 'Time after which a stopping service exits anyway, with code 1.',
    env: ['HC_SHUTDOWN_TIMEOUT_MS'],
    flag: 'shutdown-timeout-ms',
    min: 100,
    max: 600_000,
  })
  shutdownTimeoutMs = 10_000;

  @IntegerSetting({
    doc: 'Maximum client connections per gateway.',
    env: ['HC_MAX_CLIENTS'],
    flag: 'max-clients',
    min: 1,
    max: 1_000_000,
    runtime: true,
  })
  maxClients: number = BOUNDS.maxClients;

  @BytesSetting({
    doc: 'Maximum size of a value.',
    env: ['HC_MAX_VALUE_BYTES'],
    flag: 'max-value-bytes',
    min: KIB,
    max: BOUNDS.maxConfigurableValueBytes,
  })
  maxValueBytes: number = BOUNDS.maxValueBytes;

  @MillisecondsSetting({
    doc: 'Idle time after which a client is disconnected; 0 for never.',
    min: 0,
    max: 2_147_483_647,
    runtime: true,
  })
  clientIdleTimeoutMs = 0;

  @MillisecondsSetting({
    doc: 'Idle time before TCP keepalive probes start; 0 to disable.',
    min: 0,
    runtime: true,
  })
  tcpKeepAliveMs = 300_000;

  @IntegerSetting({
    doc: 'Unfinished commands per client at which the gateway stops reading from it.',
    min: 1,
    max: 16 * MIB,
    runtime: true,
  })
  maxPipelinedCommands: number = BOUNDS.maxPipelinedCommands;

  @IntegerSetting({
    doc: 'Keys that a storage node tracks for client-side caching, counted once per client; 0 for the highest limit.',
    min: 0,
    max: BOUNDS.maxTrackedKeys,
    runtime: true,
  })
  trackingTableMaxKeys: number = BOUNDS.trackedKeys;

  @IntegerSetting({
    doc: 'Maximum distinct prefixes of CLIENT TRACKING BCAST per gateway.',
    min: 1,
    max: BOUNDS.maxTrackedPrefixes,
    runtime: true,
  })
  trackingMaxPrefixes: number = BOUNDS.trackedPrefixes;

  @BytesSetting({
    doc: 'Memory per gateway for the replies to hot reads, which it answers itself and never stale. 0 turns that off.',
    min: 0,
    max: 16 * GIB,
    runtime: true,
  })
  hotReadBytes: number = BOUNDS.hotReadBytes;

  @IntegerSetting({ doc: 'Maximum operations in flight per gateway, over all clients.', min: 1, max: 16 * MIB })
  maxInFlightOperations: number = BOUNDS.maxInFlightOperations;

  @BytesSetting({
    doc: 'Queued reply bytes per client at which the gateway stops executing its commands.',
    min: 16 * KIB,
    max: GIB,
    runtime: true,
  })
  pauseClientOutputBytes: number = BOUNDS.pauseClientOutputBytes;

  @BytesSetting({
    doc: 'Reply bytes at which a client is disconnected: in one reply, or owed to a client that has stopped reading. A single value always fits.',
    min: 64 * KIB,
    max: MAX_OUTPUT_BYTES,
    runtime: true,
  })
  maxClientOutputBytes: number = BOUNDS.maxClientOutputBytes;

  @OutputLimitSetting({
    doc: 'Queued output at which a client is disconnected: at once, or after the seconds. A hard limit of 0 means `max_client_output_bytes`.',
    runtime: true,
  })
  normalOutputLimit = '';

  @OutputLimitSetting({
    doc: 'The same for subscribers and monitors. If empty, the hard limit is 32mb.',
    runtime: true,
  })
  pubsubOutputLimit = '';

  @BytesSetting({
    doc: 'Unacknowledged bytes per storage node at which the gateway stops sending to it.',
    min: BOUNDS.maxFrameBytes,
    max: GIB,
    runtime: true,
  })
  linkCreditBytes: number = BOUNDS.linkCreditBytes;

  @BytesSetting({
    doc: 'Maximum bytes of operations that a gateway holds while their partitions change owners.',
    min: MIB,
    max: 4 * GIB,
    runtime: true,
  })
  maxHeldBytes: number = BOUNDS.maxHeldBytes;
}

/**
 * Returns the output buffer limit of one client. It always fits the longest value on top of the threshold at which the
 * gateway stops executing the client's commands.
 */
export function clientOutputBytes(limits: LimitsConfig): number {
  const raised = Math.min(parseOutputLimit(limits.normalOutputLimit)?.hardBytes ?? 0, MAX_OUTPUT_BYTES);
  return Math.max(limits.maxClientOutputBytes, raised, limits.pauseClientOutputBytes + limits.maxValueBytes + KIB);
}
