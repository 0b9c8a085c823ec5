/**
 * Writes a storage node's log lines for single operations: one per execution at DEBUG, or at INFO if the request is
 * sampled. TRACE adds the filter's verdicts and the memory that the operation took or freed. The first key is the only
 * argument that is logged.
 */
import { type CommandTable, loggedKey } from '#libs/commands';
import type { StoreStats } from '#libs/data/engine';
import type { FilterDecisions } from '#libs/data/filter';
import { hexText } from '#libs/foundation/kernel';
import type { LogFields, TraceContext } from '#libs/foundation/ports';
import type { RequestScanner } from '#libs/protocol/resp';
import { decodeRequestContext, OPERATION_FLAGS, type OperationsReader } from '#libs/protocol/wire';
import type { StoragePorts } from '../context/storage-ports.js';
import type { StoreShards } from '../stores/store-shards.js';

const MEMORY_FIGURES = ['entries', 'payloadBytes', 'entryBytes', 'indexBytes', 'segmentBytes'] as const;
const FILTER_FIGURES = ['lookups', 'negatives', 'bypassed', 'falsePositives'] as const;

export interface OperationLogParts {
  readonly ports: Pick<StoragePorts, 'clock' | 'logger'>;
  readonly nodeId: string;
  readonly commands: CommandTable;
  /** Used only by this class. */
  readonly scanner: RequestScanner;
}

interface StoreFigures {
  readonly store: StoreShards;
  readonly memory: StoreStats;
  readonly filter: FilterDecisions | undefined;
}

/** An operation that is being executed. */
export interface LoggedOperation {
  readonly fields: Pick<LogFields, 'correlationId' | 'operation' | 'key'>;
  readonly details: Readonly<Record<string, unknown>>;
  readonly startMs: number;
  /** Set at TRACE. */
  readonly before: StoreFigures | undefined;
}

export class OperationLog {
  /** Whether every operation is logged. */
  isOn = false;
  private lastNumber = 0;

  constructor(private readonly parts: OperationLogParts) {}

  /** Call this once per turn, so that an operation only has to read {@link isOn}. */
  readLevel(): void {
    this.isOn = this.parts.ports.logger.isEnabled('DEBUG', 'STORAGE_ENGINE');
  }

  /** Call this before the execution, which can overwrite the command's bytes. Throws DecodeError. */
  begin(reader: OperationsReader, store: StoreShards | undefined): LoggedOperation {
    const { ports, commands, scanner } = this.parts;
    const { buffer, commandOffset, commandLength, partition, database } = reader;
    const command = commands.byId(reader.commandId);
    const isWhole = scanner.scan(buffer, commandOffset, commandOffset + commandLength) > 0;
    const key = command !== undefined && isWhole ? loggedKey(command, scanner) : undefined;
    const role = (reader.flags & OPERATION_FLAGS.replica) === 0 ? 'primary' : 'replica';
    const isDetailed = store !== undefined && ports.logger.isEnabled('TRACE', 'STORAGE_ENGINE');
    return {
      fields: { correlationId: this.correlationIdOf(reader), operation: command?.name ?? 'unknown', key },
      details: { store: store?.definition.name, database, partition, role },
      before: isDetailed ? figuresOf(store) : undefined,
      startMs: ports.clock.monotonicMs(),
    };
  }

  /** The operation has a reply. `span` is that of the execution, if the request is sampled. */
  onExecuted(logged: LoggedOperation, success: boolean, span: TraceContext | undefined): void {
    const { clock, logger } = this.parts.ports;
    const durationMs = clock.monotonicMs() - logged.startMs;
    const fields = { ...logged.fields, durationMs, success, details: logged.details };
    if (logged.before !== undefined) this.logChanges(logged, logged.before);
    if (span !== undefined) {
      const ids = { traceId: hexText(span.traceId), spanId: hexText(span.spanId) };
      logger.log('INFO', 'STORAGE_ENGINE', 'sampled operation executed', { ...fields, ...ids });
    } else if (this.isOn) logger.log('DEBUG', 'STORAGE_ENGINE', 'operation executed', fields);
  }

  /** The operation has to be executed again later. */
  onPostponed({ fields, details }: LoggedOperation, reason: string): void {
    if (!this.isOn) return;
    const { logger } = this.parts.ports;
    logger.log('DEBUG', 'STORAGE_ENGINE', 'operation postponed', { ...fields, details: { ...details, reason } });
  }

  /** An operation has no context if its gateway does not log operations. Its id is then known only to this node. */
  private correlationIdOf({ buffer, traceOffset }: OperationsReader): string {
    if (traceOffset >= 0) return decodeRequestContext(buffer, traceOffset).correlationId;
    return `${this.parts.nodeId}-${++this.lastNumber}`;
  }

  private logChanges({ fields }: LoggedOperation, before: StoreFigures): void {
    const { logger } = this.parts.ports;
    const after = figuresOf(before.store);
    const store = before.store.definition.name;
    const verdicts = before.filter && after.filter && differences(FILTER_FIGURES, before.filter, after.filter);
    if (verdicts !== undefined) {
      logger.log('TRACE', 'STORAGE_ENGINE', 'filter verdict', { ...fields, details: { store, ...verdicts } });
    }
    const change = differences(MEMORY_FIGURES, before.memory, after.memory);
    if (change === undefined) return;
    const details = { store, change, usedBytes: after.memory.usedBytes };
    logger.log('TRACE', 'STORAGE_ENGINE', 'memory allocation', { ...fields, details });
  }
}

function figuresOf(store: StoreShards): StoreFigures {
  return { store, memory: store.engine.stats(), filter: store.entries.filter?.decisions() };
}

/** Returns undefined if no figure has changed. */
function differences<Name extends string>(
  names: readonly Name[],
  before: Readonly<Record<Name, number>>,
  after: Readonly<Record<Name, number>>,
): Record<string, number> | undefined {
  if (names.every((name) => after[name] === before[name])) return undefined;
  return Object.fromEntries(names.map((name) => [name, after[name] - before[name]]));
}
