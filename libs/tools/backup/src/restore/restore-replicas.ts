/** Reads a cluster's defaults, checks the replication factors of restored stores, and warns of low ones. */
import { fieldsOf, textOf } from '#libs/protocol/rdb';
import { type Connection, counted } from '#libs/tools/client';
import { listStores, type Reporter, type StoreFields } from '#libs/tools/keys';
import { clusterReportOf } from '../file/cluster-report.js';
import type { ClusterDefaults } from './restore-settings.js';

/** If the user may not read the settings, those of the store `default` take their place. */
export async function clusterDefaults(target: Connection, stores: readonly StoreFields[]): Promise<ClusterDefaults> {
  const model = stores.find(({ name }) => name === 'default');
  return {
    replicas: Number((await settingOf(target, 'cluster.replication_factor')) ?? model?.replicas ?? 1),
    consistency: String((await settingOf(target, 'cluster.consistency')) ?? model?.['consistency'] ?? 'quorum'),
  };
}

/** Throws if one of the stores is durable and the target is a standalone server. */
export async function checkDurableStores(target: Connection, stores: readonly StoreFields[]): Promise<void> {
  const name = stores.find(({ durable }) => durable === 1)?.name;
  if (name === undefined || (await clusterReportOf(target)) !== undefined) return;
  throw target.failure(
    `the store ${name} is durable, which needs a cluster; --replicas ${name}=1 restores it as an ordinary store`,
  );
}

export async function warnOfFewReplicas(
  target: Connection,
  restored: readonly StoreFields[],
  reporter: Reporter,
): Promise<void> {
  const stores = await listStores(target);
  const { replicas: usual } = await clusterDefaults(target, stores);
  const possible = await possibleReplicas(target);
  for (const store of stores.filter(({ name }) => restored.some((each) => each.name === name))) {
    const has = `The store ${store.name} has ${counted(Math.min(store.replicas, possible), 'replica')}`;
    if (store.replicas < usual)
      reporter.warn(`${has}, and the cluster's default is ${usual}. ${adviceFor(store, usual)}`);
    else if (store.replicas > possible)
      reporter.warn(`${has} instead of ${store.replicas} until storage nodes are added.`);
  }
}

function adviceFor({ name }: StoreFields, usual: number): string {
  return `To change that, run STORE ALTER ${name} REPLICAS ${usual}.`;
}

/** Undefined if the user may not read the setting. */
async function settingOf(target: Connection, name: string): Promise<string | undefined> {
  const reply = await target.reply(['CONFIG', 'GET', name]);
  const value = Array.isArray(reply) ? fieldsOf(reply).get(name) : undefined;
  return value === undefined ? undefined : textOf(value);
}

async function possibleReplicas(target: Connection): Promise<number> {
  const text = (await clusterReportOf(target)) ?? '';
  return Number(/^hypercache_copies_possible:(\d+)/m.exec(text)?.[1] ?? Infinity);
}
