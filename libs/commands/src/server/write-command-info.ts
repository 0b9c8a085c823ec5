import type { ReplyWriter } from '#libs/protocol/resp';
import { flagSet, writeData } from '../context/reply-data.js';
import { aclCategories } from '../table/acl-categories.js';
import type { CommandRow, DestinationOption, KeyAccess } from '../table/command-row.js';
import { commandTips } from '../table/command-tips.js';
import type { CommandDirectory } from '../table/command-directory.js';

/**
 * Writes a command in the COMMAND INFO format of Redis 7.0: ten fields, the last of which holds the subcommands.
 * Clients parse this reply to find keys, so the types must match Redis exactly: sets in RESP3, and flags as simple
 * strings.
 */
export function writeCommandInfo(reply: ReplyWriter, table: CommandDirectory, command: CommandRow): void {
  reply.arrayHeader(10);
  reply.bulkText(command.name);
  reply.integer(command.arity);
  writeData(reply, flagSet(command.flags));
  reply.integer(command.keys.first);
  reply.integer(command.keys.last);
  reply.integer(command.keys.step);
  writeData(reply, flagSet(aclCategories(command).map((category) => `@${category}`)));
  const tips = commandTips(command);
  reply.setHeader(tips.length);
  for (const tip of tips) reply.bulkText(tip);
  writeKeySpecs(reply, command);
  const subcommands = table.subcommands(command);
  reply.setHeader(subcommands.length);
  for (const subcommand of subcommands) writeCommandInfo(reply, table, subcommand);
}

type SearchFields = Readonly<Record<string, number | string>>;

/** One entry of COMMAND INFO's key specifications. */
interface KeySpec {
  readonly access: readonly KeyAccess[];
  /** The argument at which the search for keys begins. */
  readonly index: number;
  /** If set, the keys follow the first occurrence of this word at or after `index`. */
  readonly keyword?: string;
  readonly type: 'range' | 'keynum' | 'unknown';
  readonly spec: SearchFields;
}

function keySpecsOf({ keyAccess, keys }: CommandRow): readonly KeySpec[] {
  if (keys.streamsFrom !== undefined) {
    const spec = { lastkey: -1, keystep: 1, limit: 2 };
    return [{ access: keyAccess[0], index: keys.streamsFrom, keyword: 'STREAMS', type: 'range', spec }];
  }
  if (keys.destination !== undefined) return destinationSpecs(keyAccess, keys.destination);
  if (keys.list !== undefined) {
    const upTo = (lastkey: number): SearchFields => ({ lastkey, keystep: 1, limit: 0 });
    return [
      { access: keyAccess[0], index: keys.first, type: 'range', spec: upTo(0) },
      // A negative index searches backwards from the end of the request.
      { access: keyAccess[1], index: -2, keyword: keys.list.keyword, type: 'range', spec: upTo(-1) },
    ];
  }
  const rangeCount = keys.numkeysIndex > 0 ? keyAccess.length - 1 : keyAccess.length;
  const lastOfRange = keys.last < 0 ? keys.last : keys.last - keys.first;
  // If the keys of the fixed range differ in access, each specification covers one key, and the last one the rest.
  const lastKeyOf = (at: number): number => (at < rangeCount - 1 ? 0 : lastOfRange - (keys.last < 0 ? 0 : at));
  return keyAccess.map((access, at) =>
    at < rangeCount
      ? {
          access,
          index: keys.first + at,
          type: 'range',
          spec: { lastkey: lastKeyOf(at), keystep: keys.step, limit: 0 },
        }
      : {
          access,
          index: keys.numkeysIndex,
          type: 'keynum',
          spec: { keynumidx: 0, firstkey: 1, keystep: keys.countedStep ?? 1 },
        },
  );
}

function destinationSpecs(keyAccess: CommandRow['keyAccess'], { keywords }: DestinationOption): readonly KeySpec[] {
  const spec = { lastkey: 0, keystep: 1, limit: 0 };
  return keyAccess.map((access, at) => {
    if (at === 0) return { access, index: 1, type: 'range', spec };
    if (at > keywords.length) return { access, index: 0, type: 'unknown', spec: {} };
    return { access, index: keywords[at - 1].from, keyword: keywords[at - 1].keyword, type: 'range', spec };
  });
}

function writeKeySpecs(reply: ReplyWriter, command: CommandRow): void {
  const specs = keySpecsOf(command);
  reply.setHeader(specs.length);
  for (const { access, index, keyword, type, spec } of specs) {
    const findKeys = { type, spec };
    const start =
      keyword === undefined
        ? { type: 'index', spec: { index } }
        : { type: 'keyword', spec: { keyword, startfrom: index } };
    writeData(reply, {
      flags: flagSet(access),
      begin_search: type === 'unknown' ? findKeys : start,
      find_keys: findKeys,
    });
  }
}
