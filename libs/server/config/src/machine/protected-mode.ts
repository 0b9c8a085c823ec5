/** What the start of a service without a password does about other machines. */
import { ConfigError } from '../schema/config-error.js';
import type { HyperCacheConfig, Role } from '../sections/hypercache-config.js';
import type { SecurityConfig } from '../sections/security-config.js';
import type { Environment } from '../sources/environment-source.js';
import type { LayerValue } from '../sources/layer.js';
import { isLoopback, listenAddresses, parseHostList } from './listen-addresses.js';

const PATH = 'security.protected_mode';

/** Whether the container's ports are known to be published beyond loopback. Compose passes that address on. */
function isPublished(env: Environment): boolean {
  return Boolean(env['HC_IMAGE'] && env['HC_BIND']) && !isLocal(parseHostList(env['HC_BIND']));
}

/** Like Redis's, the images turn the default off, because all clients of a container have other addresses. */
export function applyImageDefault(layer: Map<string, LayerValue>, env: Environment): void {
  if (env['HC_IMAGE'] && !isPublished(env) && !layer.has(PATH))
    layer.set(PATH, { value: false, origin: 'default of the image' });
}

/** A published container without a password would refuse every client, also those that could set one. */
export function checkPublishedPorts({ security }: HyperCacheConfig, env: Environment): void {
  if (!isPublished(env) || !refusesOthers(security)) return;
  throw new ConfigError([
    `security.password: HC_BIND=${env['HC_BIND']} publishes the ports to other machines, so set HC_PASSWORD; ` +
      'on a trusted network, you can instead set HC_SECURITY_PROTECTED_MODE=false',
  ]);
}

export function protectedModeWarnings({ network, security }: HyperCacheConfig, role: Role): string[] {
  const hasClients = role === 'storage-node' ? network.clusterPort !== 0 : role !== 'coordinator';
  if (!hasClients || !refusesOthers(security) || isLocal(network.host)) return [];
  return [
    'protected-mode: other machines are refused while the user default has no password; set one with --password or requirepass, or set protected-mode no',
  ];
}

function refusesOthers({ protectedMode, password, users }: SecurityConfig): boolean {
  const isOpen = users.length === 0 || users.some(({ name, login }) => name === 'default' && login === 'on nopass');
  return protectedMode && password === '' && isOpen;
}

function isLocal(hosts: string | undefined): boolean {
  return hosts !== undefined && listenAddresses(hosts).every(({ host }) => isLoopback(host));
}
