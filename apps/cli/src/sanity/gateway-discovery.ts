/** Connects to the given gateways, and to the others that CLUSTER NODES lists. */
import { type Address, fieldsOf, type Reply, type RespClient } from '#libs/tools/client';
import { unlessRefused } from '../admin/failures.js';

export type Connect = (address: Address) => Promise<RespClient>;

interface ListedGateway extends Address {
  readonly id: string;
  readonly isSelf: boolean;
}

interface Discovery {
  readonly gateways: RespClient[];
  /** Why each of the other gateways was left out. Their addresses may be valid only inside a container network. */
  readonly unreachable: string[];
}

/** Rejects if one of the given addresses does not reply. */
export async function discoverGateways(addresses: readonly Address[], connect: Connect): Promise<Discovery> {
  const given = await Promise.all(addresses.map((address) => connectAndPing(address, connect)));
  const lists = await Promise.all(given.map(listGateways));
  const givenIds = new Set(lists.map(ownId));
  const clusterId = await clusterIdOf(given[0]);
  const unreachable: string[] = [];
  const reach = async ({ id, host, port }: ListedGateway): Promise<RespClient[]> => {
    try {
      const client = await connectAndPing({ host, port }, connect);
      if (ownId(await listGateways(client)) === id && (await clusterIdOf(client)) === clusterId) return [client];
      unreachable.push(`${client.name}: somebody else answers there`);
    } catch (error) {
      unreachable.push((error as Error).message);
    }
    return [];
  };
  const others = await Promise.all(lists[0].filter(({ id }) => !givenIds.has(id)).map(reach));
  return { gateways: [...given, ...others.flat()], unreachable };
}

async function connectAndPing(address: Address, connect: Connect): Promise<RespClient> {
  const client = await connect(address);
  const reply = await client.run('PING');
  if (reply !== 'PONG') throw new Error(`${client.name}: PING answered ${JSON.stringify(reply)}`);
  return client;
}

/**
 * A standalone server rejects CLUSTER NODES, and so does a gateway that looks like a plain Redis. A gateway that
 * never started is listed without an address.
 */
async function listGateways(client: RespClient): Promise<ListedGateway[]> {
  if (fieldsOf(await client.run('CLUSTER_INFO'))['mode'] === 'standalone') return [];
  const lines = String(await unlessRefused(client.run('CLUSTER', 'NODES'), /cluster support disabled/)).split('\n');
  return lines.flatMap((line) => {
    const match = /^(\S+) (\S+):(\d+)@\d+ (\S+)/.exec(line);
    if (match === null) return [];
    const [, id, host, port, flags] = match;
    return [{ id, host, port: Number(port), isSelf: flags.split(',').includes('myself') }];
  });
}

function ownId(gateways: readonly ListedGateway[]): string | undefined {
  return gateways.find(({ isSelf }) => isSelf)?.id;
}

async function clusterIdOf(client: RespClient): Promise<Reply> {
  return fieldsOf(await client.run('CLUSTER_INFO'))['cluster_id'];
}
