/** Compression of frames between services: what of it this process can do, and whether it does. */
import { CompressingBus } from '#libs/hosts/bus-compression';
import { isUsed, ZSTD } from '#libs/control/cluster';
import type { Role, RuntimeConfig } from '#libs/server/config';
import { METRICS, type MetricsRegistry } from '#libs/adapters/metrics-prom';
import type { Bus } from '#libs/foundation/ports';
import { zstdCodec } from '#libs/adapters/runtime-node';
import type { ServiceContext } from './service-context.js';

/** Undefined where there is nothing to compress, or this Node cannot. */
export function compressingBus(role: Role, data: Bus, settings: RuntimeConfig): CompressingBus | undefined {
  const codec = role === 'gateway' || role === 'storage-node' ? zstdCodec() : undefined;
  if (codec === undefined) return undefined;
  const bus = new CompressingBus(data, codec);
  bus.isSending = settings.current.protocols.compression;
  settings.onChange(({ protocols }) => (bus.isSending = protocols.compression));
  return bus;
}

/** For heartbeats: others send compressed frames only to those who say that they read them. */
export function capabilitiesOf({ compression, config }: ServiceContext): readonly string[] {
  return compression === undefined || !isUsed('compressedFrames', config.cluster.featureLevel) ? [] : [ZSTD];
}

export function addCompressionMetrics(registry: MetricsRegistry, { figures }: CompressingBus): void {
  registry.counter({
    ...METRICS.compressedBytes,
    labelNames: ['stage'],
    read: () => [
      { labels: { stage: 'before' }, value: figures.before },
      { labels: { stage: 'after' }, value: figures.after },
    ],
  });
}
