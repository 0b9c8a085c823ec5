/** The values that CONFIG GET shows for the directives that the gateway does not map to a setting itself. */
import { resolve } from 'node:path';
import type { HyperCacheConfig } from '../sections/hypercache-config.js';
import { clientAuthOf } from '../sections/tls-config.js';
import { DEFAULT_VALUES } from './default-values.js';
import { OF_PROCESS, TLS_BETWEEN_NODES, TLS_RESTRICTIONS } from './names.js';

/** The directives that Redis also has with `slave` in place of `replica`. */
const HAS_SLAVE_NAME =
  /^(?:(?:min|cluster)-replica|repl-ping-replica|replica-(?:announce-|ignore-maxmemory|lazy|priority|serve))/;

/** `changed` holds the values that CONFIG SET was given. */
export function directiveValues(config: HyperCacheConfig, changed: ReadonlyMap<string, string>): Map<string, string> {
  const set = new Map([
    ...(config.origin.givenDirectives ?? []),
    ...[...changed].filter(([name]) => !OF_PROCESS.includes(name)),
  ]);
  const values = new Map([...DEFAULT_VALUES, ...valuesInEffect(config)]);
  for (const [name, value] of DEFAULT_VALUES) {
    const oldName = oldNameOf(name);
    if (oldName === undefined) continue;
    values.set(name, set.get(oldName) ?? value).set(oldName, set.get(name) ?? value);
  }
  return new Map([...values, ...set]);
}

function oldNameOf(name: string): string | undefined {
  if (name === 'busy-reply-threshold') return 'lua-time-limit';
  if (name.endsWith('-cpulist')) return name.replaceAll('-', '_');
  return HAS_SLAVE_NAME.test(name) ? name.replace('replica', 'slave') : undefined;
}

function valuesInEffect({ network, persistence, origin, tls }: HyperCacheConfig): (readonly [string, string])[] {
  const { certFile, keyFile, caFile, minVersion } = tls.resp;
  const hasTls = certFile !== '';
  return [
    ...Object.entries({
      aclfile: origin.aclFile?.path ?? '',
      dir: resolve(persistence.dataDir),
      replicaof: '',
      slaveof: '',
      unixsocket: network.unixSocket,
      unixsocketperm: network.unixSocket === '' ? '0' : network.unixSocketPerm.replace(/^0+(?=.)/, ''),
      'tls-port': hasTls ? String(network.respPort) : '0',
      'tls-cert-file': certFile,
      'tls-key-file': keyFile,
      'tls-ca-cert-file': caFile,
      'tls-auth-clients': clientAuthOf(tls.resp),
      'tls-protocols': hasTls ? [...new Set([minVersion, 'TLSv1.3'])].join(' ') : '',
    }),
    ...TLS_RESTRICTIONS,
    ...TLS_BETWEEN_NODES.map((name) => [name, 'no'] as const),
  ];
}
