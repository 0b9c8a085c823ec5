/** The name and attributes of a request's span, following the OpenTelemetry conventions for databases. */
import { type Command, type CommandRow, exec, isScriptCall, keyIndexes } from '#libs/commands';
import type { RoutingTable } from '#libs/control/cluster';
import { utf8Text } from '#libs/foundation/kernel';
import { type SpanAttributes, spanNameOf } from '#libs/foundation/ports';
import type { RequestScanner } from '#libs/protocol/resp';
import { CONSISTENCY, consistencyOf } from '#libs/protocol/wire';
import type { GatewayOptions } from '../context/options.js';
import type { GatewaySession } from '../sessions/gateway-session.js';

/** A longer key is cut. */
const MAX_KEY_BYTES = 256;
const LEVEL_NAMES = Object.keys(CONSISTENCY);

/** The command in the scanner. */
export interface ScannedRequest {
  readonly session: GatewaySession;
  readonly command: Command;
  readonly scanner: RequestScanner;
  readonly routing: RoutingTable | undefined;
  readonly options: Pick<GatewayOptions, 'nodeId' | 'tracesKeys'>;
}

/** The attributes that need nothing but the command. */
export function commandAttributes(command: CommandRow, nodeId: string): SpanAttributes {
  return {
    'db.system.name': 'hypercache',
    'db.operation.name': spanNameOf(command),
    'hypercache.node': nodeId,
  };
}

/** Splits `host:port` or `[host]:port`. A Unix socket has the port 0, and a client inside the process has none. */
export function clientAttributes(remoteAddress: string): SpanAttributes {
  const match = /^(?:\[(.*)]|(.*)):(\d+)$/.exec(remoteAddress);
  if (match === null) return { 'client.address': remoteAddress };
  const port = Number(match[3]);
  return { 'client.address': match[1] ?? match[2], ...(port > 0 && { 'client.port': port }) };
}

export function requestAttributes(request: ScannedRequest): SpanAttributes {
  const { session, command, scanner, options } = request;
  const attributes = { ...commandAttributes(command, options.nodeId), ...clientAttributes(session.remoteAddress) };
  if (!usesEntries(command)) return attributes;
  const key = firstKeyOf(request);
  const partition = firstPartitionOf(request);
  return {
    ...attributes,
    'db.namespace': `${session.store}|${session.database}`,
    'hypercache.store': session.store,
    'hypercache.consistency': levelOf(request),
    ...(partition !== undefined && { 'hypercache.partition': partition }),
    ...(key !== undefined && options.tracesKeys && { 'hypercache.key': keyText(scanner, key) }),
  };
}

/** The consistency level that the request runs at, in capitals. */
export function levelOf({ session, routing }: ScannedRequest): string {
  const level = consistencyOf(session.levelFlags);
  if (level !== CONSISTENCY.store) return LEVEL_NAMES[level].toUpperCase();
  return (routing?.table.stores.find(({ id }) => id === session.storeId)?.consistency ?? 'one').toUpperCase();
}

/** The partition of the request's first key, if it has keys. */
export function firstPartitionOf(request: ScannedRequest): number | undefined {
  const { buffer, offsets, lengths } = request.scanner;
  const key = firstKeyOf(request);
  return key === undefined
    ? undefined
    : request.routing?.partitionOf(request.session.storeId, buffer, offsets[key], lengths[key]);
}

/** The slot that places the request's first key, if it has keys. */
export function firstSlotOf(request: ScannedRequest): number | undefined {
  const { buffer, offsets, lengths } = request.scanner;
  const key = firstKeyOf(request);
  return key === undefined
    ? undefined
    : request.routing?.slotOf(request.session.storeId, buffer, offsets[key], lengths[key]);
}

function usesEntries(command: Command): boolean {
  return command.route !== 'gateway' || command === exec || isScriptCall(command);
}

function firstKeyOf({ command, scanner }: ScannedRequest): number | undefined {
  const indexes = new Int32Array(1);
  return usesEntries(command) && keyIndexes(command, scanner, indexes) > 0 ? indexes[0] : undefined;
}

function keyText({ buffer, offsets, lengths }: RequestScanner, index: number): string {
  return utf8Text(buffer.subarray(offsets[index], offsets[index] + Math.min(lengths[index], MAX_KEY_BYTES)));
}
