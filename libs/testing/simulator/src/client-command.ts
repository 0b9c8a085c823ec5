/** The commands that simulated clients send, and the result for each key that their replies contain. */
import { latin1Text, utf8Text } from '#libs/foundation/kernel';
import { encodeCommand, RespError, type RespValue } from '#libs/protocol/resp';
import type { Answer, KeyAction, OperationOutcome } from './history.js';

export interface KeyStep {
  readonly key: string;
  readonly action: KeyAction;
}

export interface ClientCommand {
  readonly words: readonly string[];
  /** The command's effect on each of its keys. Empty for commands without keys. */
  readonly steps: readonly KeyStep[];
  /** Whether this is a collection command. Its answers are all the strings in its reply. */
  readonly isCollection?: boolean;
  /** Whether the caller interprets the reply itself, errors included. */
  readonly keepsReply?: boolean;
  /** Whether the command may take longer than the request timeout. */
  readonly isBlocking?: boolean;
}

export const set = (key: string, value: string): ClientCommand => ({
  words: ['SET', key, value],
  steps: [{ key, action: { kind: 'set', value } }],
});
export const get = (key: string): ClientCommand => ({ words: ['GET', key], steps: [{ key, action: { kind: 'get' } }] });
export const remove = (key: string): ClientCommand => ({
  words: ['DEL', key],
  steps: [{ key, action: { kind: 'delete' } }],
});
export const increment = (key: string): ClientCommand => ({
  words: ['INCR', key],
  steps: [{ key, action: { kind: 'increment' } }],
});
export const append = (key: string, value: string): ClientCommand => ({
  words: ['APPEND', key, value],
  steps: [{ key, action: { kind: 'append', value } }],
});
export const getAll = (keys: readonly string[]): ClientCommand => ({
  words: ['MGET', ...keys],
  steps: keys.map((key) => ({ key, action: { kind: 'get' } })),
});
export const setAll = (pairs: readonly (readonly [key: string, value: string])[]): ClientCommand => ({
  words: ['MSET', ...pairs.flat()],
  steps: pairs.map(([key, value]) => ({ key, action: { kind: 'set', value } })),
});
/** Selects the store for the later commands of the connection. */
export const select = (store: string): ClientCommand => ({ words: ['SELECT', store], steps: [] });
/**
 * Reads the changes of the store `default` after an id. The answers are the id of the last change, followed by the
 * keys.
 */
export const changesAfter = (id: string): ClientCommand => ({
  words: ['XREAD', 'STREAMS', '__changes__:default', id],
  steps: [],
});
/** Flushes the connection's database, which must hold none of the checked keys. */
export const flush: ClientCommand = { words: ['FLUSHDB'], steps: [] };
export const echo = (text: string): ClientCommand => ({ words: ['ECHO', text], steps: [] });

export function encode(command: ClientCommand): Uint8Array {
  return encodeCommand(command.words);
}

/** Errors that guarantee that nothing was executed, and errors that leave the outcome unknown. */
const WITHOUT_EFFECT = new Set(['LOADING', 'CLUSTERDOWN', 'TRYAGAIN', 'BUSY', 'OOM', 'NOREPLICAS']);
const OUTCOME_UNKNOWN = new Set(['TIMEOUT', 'MISCONF']);

export interface CommandResult {
  readonly outcome: OperationOutcome;
  /** One answer per step, if the outcome is `ok`. */
  readonly answers: readonly Answer[];
  /** Describes a defect of the reply itself. */
  readonly finding: string | undefined;
  /** Set for a command with `keepsReply`, unless the connection closed first. */
  readonly reply?: RespValue;
}

export const NO_ANSWER: CommandResult = { outcome: 'unknown', answers: [], finding: undefined };

export function interpret(command: ClientCommand, reply: RespValue): CommandResult {
  if (command.keepsReply === true) return { outcome: 'ok', answers: [], finding: undefined, reply };
  if (reply instanceof RespError) return interpretError(command, reply);
  const answers = command.isCollection === true ? textsOf(reply) : answersOf(command, reply);
  if (answers === undefined) return { ...NO_ANSWER, finding: `${command.words.join(' ')} answered ${printed(reply)}` };
  return { outcome: 'ok', answers, finding: undefined };
}

function interpretError(command: ClientCommand, { code, message }: RespError): CommandResult {
  if (OUTCOME_UNKNOWN.has(code)) return NO_ANSWER;
  // Another attempt has created the consumer group.
  if (code === 'BUSYGROUP') return { outcome: 'ok', answers: [], finding: undefined };
  // The renaming client guesses which keys exist.
  if (command.words[0] === 'RENAMENX' && message.includes('no such key'))
    return { outcome: 'failed', answers: [], finding: undefined };
  // A gateway's first table may be older than the store. The final reads use every gateway, so they catch a lasting
  // error.
  const isEarly = command.words[0] === 'SELECT' && message.includes('unknown store');
  if (isEarly) return { outcome: 'failed', answers: [], finding: undefined };
  if (!WITHOUT_EFFECT.has(code)) return { ...NO_ANSWER, finding: `${command.words.join(' ')} answered -${message}` };
  return { outcome: 'failed', answers: [], finding: undefined };
}

/** Returns undefined if the reply does not fit the command. */
function answersOf({ words, steps }: ClientCommand, reply: RespValue): Answer[] | undefined {
  switch (words[0]) {
    case 'CONSISTENCY':
      return answersOf({ words: words.slice(2), steps }, reply);
    case 'SET':
    case 'MSET':
    case 'SELECT':
    case 'FLUSHDB':
      return reply === 'OK' ? steps.map(() => 'OK') : undefined;
    case 'GET':
      return isText(reply) ? [textOf(reply)] : undefined;
    case 'MGET':
      return Array.isArray(reply) && reply.length === steps.length && reply.every(isText)
        ? reply.map(textOf)
        : undefined;
    case 'ECHO':
      return reply instanceof Uint8Array && utf8Text(reply) === words[1] ? [] : undefined;
    case 'XREAD':
      return changesOf(reply);
    default:
      return typeof reply === 'number' ? [reply] : undefined;
  }
}

/** Parses the reply for one stream. Each entry has an id, followed by alternating fields and values. */
function changesOf(reply: RespValue): Answer[] | undefined {
  if (reply === null) return [];
  const entries = Array.isArray(reply) && Array.isArray(reply[0]) ? reply[0][1] : undefined;
  if (!Array.isArray(entries)) return undefined;
  const words = entries.map(textsOf);
  return [words.at(-1)?.[0] ?? null, ...words.map((each) => each[each.indexOf('key') + 1])];
}

function textsOf(value: RespValue): string[] {
  if (value instanceof Uint8Array) return [utf8Text(value)];
  return Array.isArray(value) ? value.flatMap(textsOf) : [];
}

function isText(reply: RespValue): reply is Uint8Array | null {
  return reply === null || reply instanceof Uint8Array;
}

function textOf(reply: Uint8Array | null): string | null {
  return reply === null ? null : utf8Text(reply);
}

function printed(reply: RespValue): string {
  if (reply instanceof Uint8Array) return `"${latin1Text(reply, 0, reply.length)}"`;
  return Array.isArray(reply) ? `[${reply.map((item: RespValue) => printed(item)).join(', ')}]` : String(reply);
}
