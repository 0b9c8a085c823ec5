/** The server or cluster that an export writes to: its kind, its primaries, and where the source's databases are in it. */
import { listOf, textOf } from '#libs/protocol/rdb';
import { Connection, isExpected, type Place, type Server } from '#libs/tools/client';
import { KeySpace, oneServer, type ServerAt, type Side, slotOf, Topology } from '#libs/tools/import';
import { checkStoreNames, type Job, listStores, placesOf, policyOf } from '#libs/tools/keys';
import { Refusal } from './failures.js';
import { probeSlots, type SlotOf } from './hidden-shards.js';

/** ElastiCache Serverless allows 3,999 arguments, and presents itself as a cluster with one primary. */
const MAX_SERVERLESS_KEYS = 3_600;

export interface TargetOptions {
  /** The source's store. */
  readonly store: string;
  readonly target: Server;
  readonly serverAt: ServerAt;
  /** Where a store other than `default` goes. */
  readonly place?: Place | undefined;
}

export interface ExportTarget extends Side {
  readonly name: string;
  /** Undefined unless the target is a Redis Cluster. */
  readonly topology: Topology | undefined;
  /** Undefined unless the target is sharded: a Redis Cluster, or shards behind a proxy. */
  readonly slotOf: SlotOf | undefined;
  /** The most keys that one commit of a lane may write. */
  readonly maxLaneKeys: number;
  /** The place of each database of the source, as far as the target has one. The markers are in the first. */
  readonly places: readonly Place[];
  /** Undefined unless the target is HyperCache. */
  readonly clusterId: string | undefined;
  readonly hasFieldExpiries: boolean;
  readonly hasJson: boolean;
  /** Its `maxmemory-policy`, if it reports one. */
  readonly policy: string | undefined;
}

/** If the server in the options does not answer, the other nodes of `previous` are asked. */
export async function discoverTarget(job: Job, options: TargetOptions, previous?: ExportTarget): Promise<ExportTarget> {
  const others = previous?.topology?.nodes ?? [];
  let failure: unknown;
  for (const seed of [options.target, ...others]) {
    try {
      return await inspect(job, options, seed);
    } catch (error) {
      if (!isExpected(error) || job.signal.aborted) throw error;
      failure ??= error;
    }
  }
  throw failure;
}

export async function withKeys<Result>(
  target: ExportTarget,
  signal: AbortSignal,
  use: (keys: KeySpace) => Promise<Result>,
): Promise<Result> {
  const keys = new KeySpace(target, target.places, signal);
  try {
    return await use(keys);
  } finally {
    keys.close();
  }
}

function inspect(job: Job, { store, place, serverAt }: TargetOptions, seed: Server): Promise<ExportTarget> {
  return Connection.use(seed, { retryMs: 0, interruption: job.interruption }, async (connection) => {
    const commands = await connection.call(['COMMAND', 'INFO', 'PEXPIRETIME', 'HPEXPIREAT', 'JSON.SET', 'HC.BACKUP']);
    const [isRecent, hasFieldExpiries, hasJson, isHyperCache] = listOf(commands).map((row) => row !== null);
    if (!isRecent) throw new Refusal(`${seed.name}: the target must be Redis 7.0 or later`);
    const primaries = isHyperCache ? undefined : await Topology.discover(seed, serverAt);
    const topology = primaries?.shares[0].ownsSlot === undefined ? undefined : primaries;
    const first = place ?? { store: 'default', database: 0 };
    await connection.call(['PING'], first);
    const slots = isHyperCache ? undefined : topology === undefined ? await probeSlots(connection, first) : slotOf;
    const places = store === 'default' && slots === undefined ? placesOf(store) : [first];
    return {
      name: seed.name,
      primaries: primaries ?? oneServer(seed),
      options: {
        retryMs: job.retryMs,
        interruption: job.interruption,
        ...(isHyperCache && { consistency: job.consistency ?? 'quorum' }),
      },
      clusterId: isHyperCache ? await checkHyperCache(connection, places[0].store) : undefined,
      topology,
      slotOf: slots,
      maxLaneKeys: topology?.shares.length === 1 ? MAX_SERVERLESS_KEYS : Infinity,
      places,
      isHyperCache,
      hasFieldExpiries,
      hasJson,
      policy: await policyOf(connection, first),
    };
  });
}

/** Returns the id of its cluster. */
async function checkHyperCache(connection: Connection, name: string): Promise<string> {
  const stores = await listStores(connection);
  checkStoreNames([name], stores, connection.server.name);
  const store = stores.find((each) => each.name === name)!;
  if (store.default_ttl_ms + store.idle_ttl_ms + store.max_ttl_ms + store.ttl_prefixes.length > 0) {
    const advice = 'set its TTL, TTLPREFIX, IDLE and MAXTTL only after the cutover';
    throw new Refusal(`the target's store ${name} would expire keys that later changes need; ${advice}`);
  }
  return /^cluster_id:(\S*)/m.exec(textOf(await connection.call(['INFO', 'hypercache'])))?.[1] ?? '';
}
