/**
 * Writes a gateway's log lines for single requests: one per reply at DEBUG, or at INFO if the request is sampled. TRACE
 * adds the shape of the RESP frames and the routing decisions.
 *
 * Of the client's bytes, only the first key is logged. Command names come from the command table, and of a reply only
 * the type, the size and an error's code are used.
 */
import { type Command, loggedKey } from '#libs/commands';
import { NO_NODE, type RoutingTable } from '#libs/control/cluster';
import { hexText } from '#libs/foundation/kernel';
import { type LogComponent, type LogFields, logsOperations, type TraceContext } from '#libs/foundation/ports';
import type { RequestScanner } from '#libs/protocol/resp';
import { errorWord } from '../context/error-word.js';
import type { GatewayPorts } from '../context/gateway-ports.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { firstPartitionOf, firstSlotOf, type ScannedRequest } from './request-attributes.js';
import type { Hop } from './request-trace.js';

export type RequestLogPorts = Pick<GatewayPorts, 'clock' | 'logger'>;

export interface RequestStart {
  readonly session: GatewaySession;
  /** Undefined for an unknown command or a protocol error. The scanner is then not read. */
  readonly command: Command | undefined;
  readonly scanner: RequestScanner;
  readonly correlationId: string;
  readonly startMs: number;
}

export class RequestLog {
  /** Whether each request is logged, by this gateway or by storage nodes with the same levels. */
  isOn = false;

  constructor(private readonly ports: RequestLogPorts) {}

  /** Call this once per chunk of input, so that a command only has to read {@link isOn}. */
  readLevels(): void {
    const { logger } = this.ports;
    this.isOn =
      logsOperations(logger) || logger.isEnabled('TRACE', 'RESP_SERVER') || logger.isEnabled('TRACE', 'HASH_RING');
  }

  begin(start: RequestStart): LoggedRequest {
    const request = new LoggedRequest(this.ports, start);
    request.onFrame(start);
    return request;
  }
}

export class LoggedRequest {
  readonly correlationId: string;
  private readonly fields: LogFields;
  private readonly details: Readonly<Record<string, unknown>>;
  private readonly startMs: number;

  constructor(
    private readonly ports: RequestLogPorts,
    { session, command, scanner, correlationId, startMs }: RequestStart,
  ) {
    this.correlationId = correlationId;
    this.fields = { correlationId, operation: command?.name ?? 'unknown', key: command && loggedKey(command, scanner) };
    this.details = { client: session.remoteAddress, store: session.store, database: session.database };
    this.startMs = startMs;
  }

  /** The size of a command that the gateway executes itself is left out, because it can reveal a password's length. */
  onFrame({ session, command, scanner }: RequestStart): void {
    if (!this.isTracing('RESP_SERVER')) return;
    this.trace('RESP_SERVER', 'request frame', {
      protocol: session.protocol,
      arguments: command && scanner.count - 1,
      bytes: command === undefined || command.route === 'gateway' ? undefined : scanner.commandLength,
    });
  }

  onRouted(request: ScannedRequest): void {
    const { routing, command } = request;
    if (routing === undefined || !this.isTracing('HASH_RING')) return;
    const partition = firstPartitionOf(request);
    const place = partition !== undefined && { slot: firstSlotOf(request), ...placeOf(routing, partition) };
    this.trace('HASH_RING', 'request routed', { route: command.route, tableVersion: routing.tableVersion, ...place });
  }

  /** A request has one hop per node and attempt. */
  onHops(hops: readonly Hop[]): void {
    if (!this.isTracing('HASH_RING')) return;
    for (const { target, startMs, endMs = startMs, error } of hops) {
      this.ports.logger.log('TRACE', 'HASH_RING', 'operation sent', {
        ...this.fields,
        durationMs: endMs - startMs,
        success: error === undefined,
        details: { target: target.nodeId, partition: target.partition, error },
      });
    }
  }

  /** This gateway's copy of a filter has shown that the key is absent, so no storage node is asked. */
  onFiltered(): void {
    if (this.isTracing('GATEWAY')) this.trace('GATEWAY', 'filter verdict', { negatives: 1 });
  }

  /** The gateway has a leased reply, so no storage node is asked. */
  onHotRead(): void {
    if (this.isTracing('GATEWAY')) this.trace('GATEWAY', 'hot read', { answeredBy: 'gateway' });
  }

  /** `span` is the request's span, if it is sampled. */
  onReply(reply: Uint8Array, span?: TraceContext): void {
    const { clock, logger } = this.ports;
    if (reply.length > 0 && this.isTracing('RESP_SERVER')) {
      this.trace('RESP_SERVER', 'reply frame', { type: String.fromCharCode(reply[0]), bytes: reply.length });
    }
    const level = span === undefined ? 'DEBUG' : 'INFO';
    if (!logger.isEnabled(level, 'GATEWAY')) return;
    const error = errorWord(reply, 0, reply.length);
    logger.log(level, 'GATEWAY', span === undefined ? 'operation answered' : 'sampled operation answered', {
      ...this.fields,
      durationMs: clock.monotonicMs() - this.startMs,
      success: error === '',
      ...(span && { traceId: hexText(span.traceId), spanId: hexText(span.spanId) }),
      details: error === '' ? this.details : { ...this.details, error },
    });
  }

  private isTracing(component: LogComponent): boolean {
    return this.ports.logger.isEnabled('TRACE', component);
  }

  private trace(component: LogComponent, message: string, details: Record<string, unknown>): void {
    this.ports.logger.log('TRACE', component, message, { ...this.fields, details });
  }
}

function placeOf({ nodes, table, servingOf, epochOf }: RoutingTable, partition: number): Record<string, unknown> {
  return {
    partition,
    epoch: epochOf[partition],
    primary: servingOf[partition] === NO_NODE ? null : nodes[servingOf[partition]].nodeId,
    owners: table.partitions[partition].owners.map((index) => nodes[index].nodeId),
  };
}
