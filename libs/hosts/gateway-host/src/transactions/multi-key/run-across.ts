/**
 * Runs one command of a transaction as steps on single partitions. The route decides how, and for the route `key` the
 * command's own cross-partition form.
 */
import {
  errorReply,
  holdsFor,
  importingKeys,
  KeyIndexes,
  type Request,
  type SpanningContext,
  SpanningRequest,
  type Step,
  type Steps,
  type StorageCommand,
} from '#libs/commands';
import { assertNever, BOUNDS, errorText } from '#libs/foundation/kernel';
import { encodeCommand } from '#libs/protocol/resp';
import { scanAcross } from './scan-across.js';
import { hasOneRound, MergedReply, splitSteps } from './split-steps.js';

export type { Step, Steps };

export interface AcrossContext extends SpanningContext {
  /** Chooses among the partitions' replies to RANDOMKEY. */
  readonly randomU32: number;
}

/** Runs the requests that name no key, whose handlers only report an error. */
const KEYLESS_PARTITION = 0;
const KEYS = new KeyIndexes();

/**
 * Accepts any storage command with a valid arity. One whose keys share a partition is a single step. `request` and the
 * replies must stay unchanged until the generator has returned.
 */
export function* runAcross(command: StorageCommand, request: Request, context: AcrossContext): Steps {
  const spanning = new SpanningRequest(command, request, context);
  const { keys, words } = spanning;
  if (keys.some((index) => words[index].length > BOUNDS.maxKeyBytes))
    return errorReply(`ERR key exceeds ${BOUNDS.maxKeyBytes} bytes`);
  const partition = partitionOfCommand(command, request, context);
  if (partition !== undefined) return (yield [stepOn(partition, spanning)])[0];
  switch (command.route) {
    case 'key': {
      const form = command.crossPartition ?? (command.flags.includes('write') ? undefined : importingKeys);
      return form === undefined ? errorReply(errorText('CROSS_SLOT')) : yield* form(spanning);
    }
    case 'split':
      return yield* splitSteps(command, request, context.partitionOf, context);
    case 'all': {
      if (command.needsStandalone)
        return errorReply(`ERR ${command.name.toUpperCase()} is not allowed in cluster mode`);
      if (command.crossPartition !== undefined && holdsFor(command.readsOtherKeys, request))
        return yield* command.crossPartition(spanning);
      const merged = new MergedReply(command, context.isResp3, 0, context.randomU32);
      for (let i = 0; i < context.partitionCount; i++) merged.gather.addPart();
      return merged.of(yield spanning.stepsOnAll(words));
    }
    case 'cursor':
      return yield* scanAcross(spanning, context.partitionCount, command.listsKeys === 'page');
    default:
      return assertNever(command.route);
  }
}

/** Returns the partition on which the unchanged command can run, or undefined if it may need several. */
export function partitionOfCommand(
  command: StorageCommand,
  request: Request,
  { partitionOf }: Pick<SpanningContext, 'partitionOf'>,
): number | undefined {
  const { route, readsOtherKeys } = command;
  if (route === 'all' || route === 'cursor' || holdsFor(readsOtherKeys, request)) return undefined;
  const { buffer, offsets, lengths } = request;
  const count = KEYS.find(command, request);
  const partition = count === 0 ? KEYLESS_PARTITION : partitionOf(buffer, offsets[KEYS.at(0)], lengths[KEYS.at(0)]);
  for (let i = 1; i < count; i++)
    if (partitionOf(buffer, offsets[KEYS.at(i)], lengths[KEYS.at(i)]) !== partition) return undefined;
  return partition;
}

/** Whether {@link runAcross} yields at most once for the command. */
export function isOneGroup(command: StorageCommand, request: Request, context: SpanningContext): boolean {
  if (command.route === 'split' && hasOneRound(command, request)) return true;
  return partitionOfCommand(command, request, context) !== undefined;
}

function stepOn(partition: number, { words, context }: SpanningRequest): Step {
  const { database, isResp3 } = context;
  return { partition, item: { kind: 'command', database, isResp3, command: encodeCommand(words) } };
}
