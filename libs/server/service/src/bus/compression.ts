/** Sets up frame compression between services, as far as this process supports and enables it. */
import { CompressingBus } from '#libs/server/bus-compression';
import { ZSTD } from '#libs/control/cluster';
import type { Role, RuntimeConfig } from '#libs/server/config';
import { METRICS, type MetricsRegistry } from '#libs/adapters/metrics-prom';
import type { Bus, Logger } from '#libs/foundation/ports';
import { zstdCodec } from '#libs/adapters/runtime-node';
import type { ServiceContext } from '../service-context.js';

const NO_CODEC = 'protocols.compression has no effect: it needs Node 22.15 or newer, so frames are sent uncompressed';

/** Returns undefined for a role that sends no large frames, and on a Node without zstd. */
export function compressingBus(
  role: Role,
  data: Bus,
  settings: RuntimeConfig,
  logger: Logger,
): CompressingBus | undefined {
  if (role !== 'gateway' && role !== 'storage-node') return undefined;
  const codec = zstdCodec();
  if (codec === undefined) {
    warnWhenEnabled(settings, logger);
    return undefined;
  }
  const bus = new CompressingBus(data, codec);
  bus.isSending = settings.current.protocols.compression;
  settings.onChange(({ protocols }) => (bus.isSending = protocols.compression));
  return bus;
}

function warnWhenEnabled(settings: RuntimeConfig, logger: Logger): void {
  let wasEnabled = false;
  const check = (): void => {
    const isEnabled = settings.current.protocols.compression;
    if (isEnabled && !wasEnabled) logger.log('WARN', 'LIFECYCLE', NO_CODEC);
    wasEnabled = isEnabled;
  };
  check();
  settings.onChange(check);
}

/** For heartbeats. Members send compressed frames only to those that advertise that they can read them. */
export function capabilitiesOf({ compression }: ServiceContext): readonly string[] {
  return compression === undefined ? [] : [ZSTD];
}

export function addCompressionMetrics(registry: MetricsRegistry, { figures }: CompressingBus): void {
  registry.counterBy(METRICS.compressedBytes, 'stage', () => ({ before: figures.before, after: figures.after }));
}
