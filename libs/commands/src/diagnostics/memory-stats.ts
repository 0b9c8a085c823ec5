import { formatDouble, type ReplyWriter } from '#libs/protocol/resp';
import { type ReplyData, writeData } from '../context/reply-data.js';
import type { NodeMemory } from './diagnostics.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** MEMORY STATS: totals over the storage nodes, replicas included, and a map for each node. Redis's fields that have no equivalent are left out. */
export const memoryStats = defineGatewayCommand({
  id: 267,
  name: 'memory|stats',
  arity: 2,
  flags: [],
  group: 'server',
  since: '4.0.0',
  summary: 'Returns the memory use of the storage nodes.',
  complexity: 'O(N) where N is the number of storage nodes.',
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext<'nodeMemory'>): void {
  let clientBytes = 0;
  for (const { buffers } of context.clients()) clientBytes += buffers.totalBytes;
  const { ownStore } = context.session;
  context.proceed('server', function* () {
    const nodes = yield* context.services.nodeMemory(ownStore);
    return (reply) => writeStats(reply, nodes, clientBytes);
  });
}

function writeStats(reply: ReplyWriter, nodes: readonly NodeMemory[], clientBytes: number): void {
  const sum = (field: 'usedBytes' | 'allocatedBytes' | 'residentBytes' | 'keys' | 'servedKeys'): number =>
    nodes.reduce((total, node) => total + node[field], 0);
  const [usedBytes, residentBytes, keys] = [sum('usedBytes'), sum('residentBytes'), sum('keys')];
  const allocatedBytes = sum('allocatedBytes');
  const fields: Record<string, ReplyData> = {
    'total.allocated': usedBytes,
    'clients.normal': clientBytes,
    'keys.count': sum('servedKeys'),
    'keys.bytes-per-key': keys === 0 ? 0 : Math.floor(usedBytes / keys),
    'dataset.bytes': usedBytes,
    'allocator.resident': residentBytes,
    'fragmentation.bytes': residentBytes - allocatedBytes,
    fragmentation: () => reply.double(formatDouble(allocatedBytes === 0 ? 0 : residentBytes / allocatedBytes)),
  };
  for (const node of nodes) {
    fields[`node.${node.nodeId}`] = {
      'total.allocated': node.usedBytes,
      'allocator.resident': node.residentBytes,
      limit: node.limitBytes,
      'keys.count': node.keys,
    };
  }
  writeData(reply, fields);
}
