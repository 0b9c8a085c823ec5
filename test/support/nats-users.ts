// The shipped NATS configuration with one user per role, for real servers and clusters in tests.
import type { HyperCacheCluster } from './hypercache.js';
import type { ServiceProcess } from './service-process.js';
import { readText } from './source-tree.js';

const ROLES = ['gateway', 'storage-node', 'coordinator', 'operator'] as const;

export const passwordOf = (role: string): string => `secret-of-${role}`;

export const withoutPorts = (config: string): string => config.replace(/^(?:listen|http):.*$/gm, '');

/** The text of infra/nats/nats-users.conf with its passwords, and without its fixed ports. */
export function usersConfig(): string {
  const variables = ROLES.map((role) => `${role.toUpperCase().replace('-', '_')}_NATS_PASSWORD: "${passwordOf(role)}"`);
  const base = withoutPorts(readText('infra/nats/nats.conf'));
  return [...variables, readText('infra/nats/nats-users.conf').replace(/^include nats.conf$/m, base)].join('\n');
}

export function logIn(service: ServiceProcess, role: string = service.role): ServiceProcess {
  service.configure({ HC_NATS_USER: role, HC_NATS_PASSWORD: passwordOf(role) });
  return service;
}

/** The log lines of all services about messages that NATS or the bus has rejected. */
export function rejections(cluster: HyperCacheCluster): string[] {
  const lines = cluster.services.flatMap((service) => service.log().map(({ message }) => `${service.id}: ${message}`));
  return lines.filter((line) => /denied|too large|forbidden|malformed/.test(line));
}
