/** Divides a slow transaction into its commands, because Redis logs those and never EXEC. */
import { argumentBytes, type CommandTable, requestOfWords } from '#libs/commands';
import { ByteWriter } from '#libs/foundation/kernel';
import { requestWords } from '#libs/hosts/script-host';
import { RequestScanner } from '#libs/protocol/resp';
import {
  ExecuteReader,
  OperationsReader,
  type ReceivedItem,
  TRANSACTION_COMMAND,
  type TransactionItem,
} from '#libs/protocol/wire';
import type { CostOwner, NodeCosts } from '../context/node-costs.js';
import type { EndedCommand } from '../routing/router-events.js';

export interface TimedWords {
  readonly words: readonly Uint8Array[];
  readonly ownMs: number;
}

export class SlowTransactions {
  /** The operation of the last slow transaction that had released its items. Such a request is never large. */
  private readonly record = new ByteWriter();
  private recordOwner: CostOwner | undefined;

  constructor(
    private readonly commands: CommandTable,
    private readonly costs: NodeCosts,
  ) {}

  /** Call this just before the transaction ends. */
  keep(owner: CostOwner, record: Uint8Array): void {
    this.record.reset();
    this.record.bytes(record);
    this.recordOwner = owner;
  }

  /**
   * A command has the time that its node has reported, and a share of the rest. Nothing is reported across partitions, so the
   * commands whose cost varies then share all of it. As in a pipeline, a timeout is not shared.
   */
  commandsOf({ items, owner, error }: EndedCommand, ownMs: number): TimedWords[] {
    const all = (items?.() ?? this.keptItems(owner)).map(wordsOfItem).filter((words) => words !== undefined);
    if (error === 'TIMEOUT') return all.map((words) => ({ words, ownMs }));
    const reported = this.costs.ofItems(owner);
    const restMs = Math.max(0, ownMs - [...(reported?.values() ?? [])].reduce((sum, ms) => sum + ms, 0));
    const varying = owner === undefined ? all.filter((words) => this.variesInCost(words)) : [];
    const sharers = new Set(varying.length > 0 ? varying : all);
    return all.map((words, nth) => ({
      words,
      ownMs: (reported?.get(nth + 1) ?? 0) + (sharers.has(words) ? restMs / sharers.size : 0),
    }));
  }

  private variesInCost(words: readonly Uint8Array[]): boolean {
    const command = this.commands.lookup(requestOfWords(words));
    return command !== undefined && !command.flags.includes('fast') && command.complexity !== 'O(1)';
  }

  private keptItems(owner: CostOwner | undefined): readonly (TransactionItem | ReceivedItem)[] {
    if (owner === undefined || owner !== this.recordOwner) return [];
    const bytes = this.record.written();
    const reader = new OperationsReader();
    reader.openRecord(bytes, 0);
    const skipped = TRANSACTION_COMMAND.length;
    const { commandOffset, commandLength } = reader;
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const request = new ExecuteReader().read(bytes, view, commandOffset + skipped, commandLength - skipped);
    return request.kind === 'execute' ? request.items : [];
  }
}

/** Returns the request of a command or a script. */
export function wordsOfItem(item: TransactionItem | ReceivedItem | undefined): readonly Uint8Array[] | undefined {
  if (item?.kind === 'script') return requestWords(item);
  if (item?.kind !== 'command') return undefined;
  const bytes = 'command' in item ? item.command : item.buffer.subarray(item.offset, item.offset + item.length);
  const scanner = new RequestScanner();
  scanner.scan(bytes, 0, bytes.length);
  return Array.from({ length: scanner.count }, (_, index) => argumentBytes(scanner, index));
}
