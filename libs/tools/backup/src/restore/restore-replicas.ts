/** Checks the replication factors of restored stores, and warns of those that are lower than an operator would expect. */
import { DURABLE_REPLICAS } from '#libs/control/cluster';
import { fieldsOf, textOf } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { type Connection, counted, NO_CLUSTER_SUPPORT, readClusterReport } from '#libs/tools/client';
import { listStores, type Reporter, type StoreFields } from '#libs/tools/keys';

const FACTOR_SETTING = 'cluster.replication_factor';

/** Applies `--replicas`. A factor that is too low for a durable store makes it an ordinary one. */
export function withReplicas(store: StoreFields, replicas: number | undefined, reporter: Reporter): StoreFields {
  if (replicas === undefined) return store;
  if (store.durable !== 1 || replicas >= DURABLE_REPLICAS) return { ...store, replicas };
  reporter.warn(`The store ${store.name} is durable in the backup, but not with ${counted(replicas, 'replica')}.`);
  return { ...store, replicas, durable: 0 };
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
  const usual = (await configuredFactor(target)) ?? stores.find(({ name }) => name === 'default')?.replicas ?? 1;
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
async function configuredFactor(target: Connection): Promise<number | undefined> {
  const reply = await target.reply(['CONFIG', 'GET', FACTOR_SETTING]);
  const value = Array.isArray(reply) ? fieldsOf(reply).get(FACTOR_SETTING) : undefined;
  return value === undefined ? undefined : Number(textOf(value));
}

async function possibleReplicas(target: Connection): Promise<number> {
  const text = (await clusterReportOf(target)) ?? '';
  return Number(/^hypercache_copies_possible:(\d+)/m.exec(text)?.[1] ?? Infinity);
}

/** Undefined for a standalone server, and empty if the user may not ask. */
function clusterReportOf(target: Connection): Promise<string | undefined> {
  return readClusterReport(async (subcommand) => {
    const reply = await target.reply(['CLUSTER', subcommand]);
    if (!(reply instanceof RespError)) return textOf(reply);
    return NO_CLUSTER_SUPPORT.test(reply.message) ? undefined : '';
  });
}
