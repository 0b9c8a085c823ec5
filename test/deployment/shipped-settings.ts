// The services of each shipped deployment with no option set: their variables and flags, read from the deployment itself.
// Addresses and folders are left out, so that the services can run as local processes.
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterScript } from '../support/cluster-script.js';
import { temporaryFolder } from '../support/hypercache.js';
import type { Role } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';
import { resolveServices, roleOf } from './compose-files.js';
import { preparePod, render, workload } from './helm-chart.js';

type Texts = Readonly<Record<string, string>>;

export interface ShippedService {
  readonly role: Role;
  readonly id: string;
  readonly environment: Texts;
  readonly flags: readonly string[];
}

/** What every deployment must give the store `default`. */
export const SAFE_STORE = { replicas: 3, consistency: 'quorum', failover: 'safe', policy: 'noeviction' };

const ROLES: readonly Role[] = ['coordinator', 'storage-node', 'gateway'];
const PLACE_VARIABLES = /^(NATS_URL|OTEL_EXPORTER_OTLP_ENDPOINT|HC_ADVERTISE_\w+_PORT)$/;
const PLACE_FLAGS = /^--(nats-servers|data-dir|(resp|http|admin)-port)$/;

/** The services of an image also read its bundled configuration file. */
function inImage(role: Role, id: string, variables: Texts): ShippedService {
  const kept = Object.entries(variables).filter(([name]) => !PLACE_VARIABLES.test(name));
  const environment = { HC_CONFIG: join(ROOT, 'configs/hypercache.yaml'), ...Object.fromEntries(kept) };
  return { role, id, environment, flags: [] };
}

export function composeServices(): ShippedService[] {
  return Object.entries(resolveServices(['docker-compose.yml'], {})).flatMap(([name, service]) => {
    const { environment = {}, scale = 1 } = service;
    const role = ROLES.find((each) => each === roleOf(service));
    if (role === undefined || name === 'archiver') return [];
    const idOf = (index: number): string => environment['HC_NODE_ID'] ?? `storage-${index + 1}`;
    return Array.from({ length: Number(scale) }, (_, index) => inImage(role, idOf(index), environment));
  });
}

export async function chartServices(): Promise<ShippedService[]> {
  const folder = temporaryFolder();
  try {
    const manifests = await render(folder, {});
    return ROLES.flatMap((role) =>
      Array.from({ length: workload(manifests, role)?.spec.replicas }, (_, ordinal) => {
        const { name, env } = preparePod(manifests, role, ordinal, { folder, secrets: {} });
        return inImage(role, name, env);
      }),
    );
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Starts `hypercache cluster` once, and takes the flags that it has given to its processes. */
export async function launcherServices(...sizeFlags: string[]): Promise<ShippedService[]> {
  const script = new ClusterScript();
  try {
    await script.start(['--resp-port', '0', '--http-port', '0', '--nats-port', '0', ...sizeFlags]);
    const services = script.state().processes.filter(({ role }) => role !== 'nats');
    return services.map(({ role, id, pid }) => {
      const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').slice(0, -1);
      const all = words.slice(words.indexOf('--node-id'));
      expect(all).toContain(id);
      const flags = all.filter((_, at) => !PLACE_FLAGS.test(all[at - (at % 2)]));
      return { role: role as Role, id, environment: {}, flags };
    });
  } finally {
    await script.remove();
  }
}
