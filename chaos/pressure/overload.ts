/** The `overload` fault: floods the gateways until each pushes back, and then for the fault's duration. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandClient, type Endpoint } from '../../bench/lib/command-client.js';
import { type Heal, NotDone, type Scene } from '../nemesis/scene.js';
import { Flood } from './flood.js';
import { watchMemory } from './memory-watch.js';
import { whenWritable } from './recovery.js';

/** The default of `limits.pause_client_output_bytes`, at which a gateway stops executing a client's commands. */
const PAUSE_OUTPUT_BYTES = 4 * 2 ** 20;
const EFFECT_LIMIT_MS = 30_000;
const POLL_MS = 250;
const READING_KINDS = ['pipeline', 'large', 'crowd'] as const;

interface Effect {
  readonly pausedClients: number;
  /** What did not happen within the time limit. */
  readonly missing: readonly string[];
}

export async function overloaded(gateways: readonly string[], scene: Scene): Promise<Heal> {
  const { cluster, count, report } = scene;
  const endWatch = watchMemory(scene);
  const floods = gateways.map((id) => new Flood(() => cluster.addressOf(id)));
  const effects = await Promise.all(gateways.map((id, i) => whenPushingBack(() => cluster.addressOf(id), floods[i])));
  return async () => {
    await Promise.all(floods.map((flood) => flood.stop()));
    for (const [i, { replies, errors, connections, defect }] of floods.entries()) {
      count('connections', connections);
      count('replies to small commands', replies.pipeline + replies.crowd);
      count('replies to large commands', replies.large);
      count('error replies', errors);
      count('clients paused at the output limit', effects[i].pausedClients);
      if (defect !== undefined) report(defect);
    }
    await whenWritable(cluster, 'DEFAULT').finally(endWatch);
    const missing = effects.flatMap((effect, i) => effect.missing.map((what) => `${gateways[i]} ${what}`));
    if (missing.length > 0) throw new NotDone(missing.join('; '));
  };
}

/** Waits until the gateway has replied to each kind of client that reads, and has paused a client. */
async function whenPushingBack(gateway: () => Endpoint, { replies }: Flood): Promise<Effect> {
  const endMs = performance.now() + EFFECT_LIMIT_MS;
  let pausedClients = 0;
  for (;;) {
    // Another fault may have killed the gateway.
    if (pausedClients === 0) pausedClients = pausedClientsIn(await clientList(gateway()).catch(() => ''));
    const missing = READING_KINDS.filter((kind) => replies[kind] === 0).map((kind) => `replied to no ${kind} client`);
    if (pausedClients === 0) missing.push('paused no client');
    if (missing.length === 0 || performance.now() > endMs) return { pausedClients, missing };
    await sleep(POLL_MS);
  }
}

async function clientList(gateway: Endpoint): Promise<string> {
  const client = await CommandClient.connect(gateway);
  return (await client.call('CLIENT', 'LIST').finally(() => client.close())) as string;
}

function pausedClientsIn(list: string): number {
  return [...list.matchAll(/ omem=(\d+)/g)].filter((field) => Number(field[1]) >= PAUSE_OUTPUT_BYTES).length;
}
