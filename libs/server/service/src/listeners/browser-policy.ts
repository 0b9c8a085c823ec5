import { hostname } from 'node:os';
import { isLoopback, isWildcard, listenAddresses, type HyperCacheConfig } from '#libs/server/config';
import type { BrowserPolicy } from '#libs/server/rest';

/**
 * Returns the rules for browsers on one HTTP port. REST checks Host on every address. The admin port serves no entries and
 * is scraped by names that a node cannot know, so it checks Host only on loopback, and not behind a wildcard.
 */
export function browserPolicy({ http, network, cluster }: HyperCacheConfig, port: 'rest' | 'admin'): BrowserPolicy {
  const listening = listenAddresses(network.host).map(({ host }) => host);
  const allowsAnyHost = http.allowedHosts.includes('*');
  const checksLoopback = !listening.some(isWildcard);
  return {
    allowedOrigins: port === 'rest' ? http.allowedOrigins : [],
    knownHosts: [...http.allowedHosts, ...listening, cluster.advertiseHost, hostname()].filter((host) => host !== ''),
    checksHostOn: (address) => !allowsAnyHost && (port === 'rest' || (checksLoopback && isLoopback(address))),
  };
}
