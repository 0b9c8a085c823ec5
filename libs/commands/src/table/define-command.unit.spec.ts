import { ALL_COMMANDS } from '../all-commands.js';
import { removalEventName, setsExpiry, writeEventName } from '../key-events/event-names.js';
import { requestOf, wordsOf } from '../testing/request-text.js';
import { ALL_KEYS, countedKeys, holdsFor, NO_KEYS, ONE_KEY } from './command-row.js';
import { CommandTable } from './command-table.js';
import { defineStorageCommand } from './define-command.js';

const ROW = {
  id: 3000,
  name: 'test',
  arity: -2,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RW']],
  group: 'generic',
  since: 'hypercache',
  summary: 'Does nothing.',
  complexity: 'O(1)',
  execute: () => 'done' as const,
} as const;

describe('defineStorageCommand', () => {
  it('rejects a write command without notifications, at compile time and when it loads', () => {
    // @ts-expect-error: `notifications` is missing.
    expect(() => defineStorageCommand({ ...ROW, flags: ['write'] })).toThrow('must state notifications');
  });

  it.each([
    ['must state notifications', { notifications: 'implied' }],
    ['must name its notification', { flags: ['write', 'denyoom'], notifications: 'implied' }],
    ['only a write command', { overwritesValue: true }],
    ['the key route needs keys', { keys: NO_KEYS, keyAccess: [] }],
    ['movablekeys', { keys: countedKeys(1) }],
    ['before numkeys', { flags: ['movablekeys'], keys: countedKeys(2, ALL_KEYS) }],
    ['of their own', { flags: ['movablekeys'], keys: countedKeys(2, ONE_KEY) }],
    ['absentReply', { flags: ['movablekeys'], keys: countedKeys(1), absentReply: 'null' }],
    ['takes only keys', { flags: ['movablekeys'], keys: countedKeys(1), route: 'split', merge: 'sum' }],
  ])('rejects a row with "%s"', (message, fields) => {
    expect(() => defineStorageCommand({ ...ROW, ...(fields as object) })).toThrow(message);
  });
});

describe('the rows', () => {
  const table = new CommandTable(ALL_COMMANDS);

  function parse(line: string) {
    const request = requestOf(...wordsOf(line));
    return { request, command: table.lookup(request)! };
  }

  it.each([
    ['set', 'set setnx setex psetex getset mset msetnx hc.set'],
    ['incrby', 'incr decr incrby decrby'],
    ['incrbyfloat', 'incrbyfloat'],
    ['append', 'append'],
    ['setrange', 'setrange'],
    ['copy_to', 'copy'],
    ['rename_to', 'rename renamenx'],
  ])('name the event %s for %s', (event, names) => {
    for (const name of names.split(' ')) expect(writeEventName(table.byName(name)!)).toBe(event);
  });

  it('name a removal del, except in a rename or a move', () => {
    const others = ALL_COMMANDS.filter((row) => removalEventName(row) !== 'del');
    expect(others.map((row) => `${row.name} ${removalEventName(row)}`).toSorted()).toEqual([
      'move move_from',
      'rename rename_from',
      'renamenx rename_from',
    ]);
    expect(removalEventName(undefined)).toBe('del');
  });

  it.each([
    ['SET k v', true, false],
    ['SET k v EX 1', false, true],
    ['SET k v KEEPTTL', false, false],
    ['SET k v GET', false, false],
    ['SETEX k 1 v', true, true],
    ['PSETEX k 1 v', true, true],
    ['MSET k v', true, false],
    ['MSETNX k v', false, false],
    ['GETSET k v', false, false],
    ['DEL k', true, false],
    ['UNLINK k', true, false],
    ['GETDEL k', false, false],
  ])('say of %s: overwrites the value %s, sets an expiry %s', (line, overwrites, expires) => {
    const { command, request } = parse(line);
    expect([holdsFor(command.overwritesValue, request), setsExpiry(command, request)]).toEqual([overwrites, expires]);
  });
});
