/** Defines the commands of series and sketches, whose handlers and forms end with an error by calling {@link refuse}. */
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { errorReply, type SpanningRequest, type Steps } from '../cross-partition/cross-partition-form.js';
import { wrongArityText } from '../table/command-errors.js';
import type { ArgumentDoc } from '../table/command-row.js';
import type { Outcome, StorageCommand } from '../table/command.js';
import { defineModuleCommand, type ModuleIdentity } from './module-type.js';

/** Stands for the error that names the command. */
export const WRONG_ARITY = 'wrong arity';

type ModuleRow = Parameters<typeof defineModuleCommand>[1];

export type RefusingRow = Omit<ModuleRow, 'since' | 'arity' | 'execute'> &
  Partial<Pick<ModuleRow, 'since' | 'arity'>> & {
    /** Returns nothing if it is done. */
    execute(context: StorageContext): Outcome | void;
  };

class Refusal extends Error {}

/** Ends a command that has changed nothing, and replaces its reply with an error. */
export function refuse(text: string): never {
  throw new Refusal(text);
}

/** Returns the text of a refusal, and throws any other error again. */
export function messageOf(error: unknown): string {
  if (error instanceof Refusal) return error.message;
  throw error;
}

/** By default, the arity follows from the arguments, and a write's notification has the name of its command. */
export function defineRefusingCommand(identity: ModuleIdentity, row: RefusingRow): StorageCommand {
  const textOf = (error: unknown): string =>
    messageOf(error) === WRONG_ARITY ? wrongArityText(row) : messageOf(error);
  function* crossPartition(request: SpanningRequest): Steps {
    try {
      return yield* row.crossPartition!(request);
    } catch (error) {
      return errorReply(textOf(error));
    }
  }
  return defineModuleCommand(identity, {
    since: row.name.startsWith('hc.') ? 'hypercache' : '8.0.0',
    arity: arityOf(row.arguments),
    ...(row.flags[0] === 'write' && { notifications: { stored: row.name } }),
    ...row,
    ...(row.crossPartition && { crossPartition }),
    execute(context) {
      const replyAt = context.reply.length;
      try {
        return row.execute(context) ?? 'done';
      } catch (error) {
        context.reply.length = replyAt;
        return failWith(context, textOf(error));
      }
    },
  } as ModuleRow);
}

export function argumentsOf(type: ArgumentDoc['type'], ...names: string[]): ArgumentDoc[] {
  return names.map((name) => ({ name, type }));
}

function arityOf(docs: readonly ArgumentDoc[] = []): number {
  return (docs.some(({ optional, multiple }) => optional || multiple) ? -1 : 1) * (1 + requiredWords(docs));
}

function requiredWords(docs: readonly ArgumentDoc[] = []): number {
  const wordsOf = ({ type, token, arguments: inner }: ArgumentDoc): number =>
    type === 'block' ? requiredWords(inner) : token === undefined || type === 'pure-token' ? 1 : 2;
  return docs.reduce((sum, doc) => sum + (doc.optional ? 0 : wordsOf(doc)), 0);
}
