/**
 * Adds a client's next commands to its command batch without repeating the checks of the client. The previous command of the same
 * input has passed them, and only a command that runs at the gateway, or a reply, could change their outcome.
 */
import { arityMatches, BY_KEYS } from '#libs/commands';
import { BOUNDS } from '#libs/foundation/kernel';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { DispatchParts } from '../multi/queued-transaction.js';

/** What a command is to a batch: it needs other steps, or it reads or writes one key. */
const KINDS = { other: 0, read: 1, write: 2 } as const;

export class BatchExtender {
  /** By command id. */
  private readonly kinds: Uint8Array;
  /** The commands that may still be added before a limit of the client or the gateway must be checked again. */
  private left = 0;
  /** False if a write would need an author, and the batch has none. */
  private takesWrites = true;

  constructor(private readonly parts: DispatchParts) {
    this.kinds = new Uint8Array(parts.commands.maxId + 1);
    for (const command of parts.commands.all()) {
      if (command.route !== 'key' || !command.keys.isSingleKey || command.blocking !== undefined) continue;
      if (command.order !== BY_KEYS) continue;
      this.kinds[command.id] = command.flags.includes('write') ? KINDS.write : KINDS.read;
    }
  }

  /** Call this when a command that may begin a batch has been sent in one. */
  open(session: GatewaySession, isWrite: boolean): void {
    const { operations, options, authors } = this.parts.router;
    this.takesWrites = isWrite || !authors.covers(session.storeId);
    this.left = Math.min(options.maxPipelinedCommands - session.unanswered, operations.capacity - operations.count) - 1;
  }

  /** Call this before any other command runs, and before each chunk of input. */
  close(): void {
    this.left = 0;
  }

  /** Returns false, with nothing done, if the scanner's command needs all steps. */
  extend(session: GatewaySession, turnMs: number): boolean {
    if (this.left <= 0) return false;
    const { commands, scanner, router, diagnostics, tracer } = this.parts;
    const command = commands.lookupOffered(scanner);
    if (command === undefined || command.route === 'gateway') return false;
    const kind = this.kinds[command.id];
    if (kind === KINDS.other || !arityMatches(command, scanner.count) || !session.permits(command, scanner))
      return false;
    if (kind === KINDS.write && !this.takesWrites) return false;
    const { first } = command.keys;
    const keyLength = scanner.lengths[first];
    if (keyLength > BOUNDS.maxKeyBytes || router.routing === undefined) return false;
    const partition = router.routing.partitionOf(session.storeId, scanner.buffer, scanner.offsets[first], keyLength);
    if (!router.runs.mayExtend(partition, scanner) || tracer.samplesNext(turnMs)) return false;
    this.left--;
    session.countCommand(command.name);
    diagnostics.countCall(session, command, scanner);
    session.takePosition();
    if (kind === KINDS.write) session.noteWrite(partition);
    router.runs.extend(command.id, partition, scanner);
    return true;
  }
}
