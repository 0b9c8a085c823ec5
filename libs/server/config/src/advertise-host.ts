import { networkInterfaces } from 'node:os';
import type { HyperCacheConfig } from './hypercache-config.js';
import { isLoopback, isWildcard, listenAddresses } from './listen-addresses.js';

interface Address {
  readonly address: string;
  readonly family: string;
  readonly internal: boolean;
}

/**
 * Returns the host at which other nodes reach this one: the configured host, or else a listening address. Required
 * addresses are preferred to optional ones, and external addresses to loopback. A wildcard stands for the machine's
 * first external address.
 */
export function resolveAdvertiseHost(
  config: HyperCacheConfig,
  interfaces: Readonly<Record<string, readonly Address[] | undefined>> = networkInterfaces(),
): string {
  if (config.cluster.advertiseHost !== '') return config.cluster.advertiseHost;
  const all = listenAddresses(config.network.host);
  const required = all.filter(({ isOptional }) => !isOptional);
  const candidates = required.length > 0 ? required : all;
  const { host, ipv6Only } = candidates.find((address) => !isLoopback(address.host)) ?? candidates[0];
  if (!isWildcard(host)) return host;
  const [family, loopback] = host === '::' && ipv6Only ? ['IPv6', '::1'] : ['IPv4', '127.0.0.1'];
  const external = Object.values(interfaces)
    .flatMap((list) => list ?? [])
    .find((each) => !each.internal && each.family === family && !each.address.startsWith('fe80:'));
  return external?.address ?? loopback;
}
