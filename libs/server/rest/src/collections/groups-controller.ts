/** The route that lists the consumer groups of a stream, with their consumers and pending counts. */
import { Controller, Get, Inject, Param, Req } from '@nestjs/common';
import { utf8Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import { authorize, mayRun } from '../access/authorize.js';
import { textOfBytes } from '../batch/batch-text.js';
import { itemsOf } from './collection-pages.js';
import { CommandRunner } from '../commands/command-runner.js';
import { runBounded } from '../commands/run-bounded.js';
import type { RestRequest } from '../http/request-context.js';
import { KeyQuery } from '../keys/key-queries.js';
import { keyRequestOf } from '../keys/key-request.js';
import { API_PREFIX, REST_BOUNDS } from '../rest-options.js';
import { replyMap } from '../commands/reply-map.js';
import { count, encoding, integer, list, model, nullable, object, type Static, text } from '../http/schema.js';

const MAX_LISTED_GROUPS = 100;
const MAX_LISTED_CONSUMERS = 100;

const namedFields = (example: string) => ({
  name: text('Its name.', example),
  name_encoding: encoding('How the name is written.'),
  pending: count('Entries that were delivered and are not acknowledged.', 2),
});
const ConsumerReply = object('A consumer.', {
  ...namedFields('worker-1'),
  idle_ms: count('Milliseconds since its last read or claim.', 840),
});
type ConsumerReply = Static<typeof ConsumerReply>;

const GroupReply = object('A consumer group.', {
  ...namedFields('mail'),
  lag: nullable(integer('Entries that were not delivered yet; null if that is unknown.', 5)),
  last_delivered_id: text('The id of the last entry that was delivered.', '7-0'),
  consumer_count: count('All consumers.', 1),
  consumers: nullable(
    list(
      ConsumerReply,
      `The ${MAX_LISTED_CONSUMERS} with the most pending entries; null without the right to XINFO CONSUMERS.`,
    ),
  ),
});
export const GroupsReply = model('StreamGroups', 'The consumer groups of a stream.', {
  group_count: count('All groups.', 1),
  groups: list(GroupReply, `The ${MAX_LISTED_GROUPS} with the most pending entries.`),
});

type Fields = ReadonlyMap<string, RespValue>;

/** The consumer groups of a stream, as XINFO reports them. */
@Controller(`${API_PREFIX}/stores/:store/groups/:key`)
export class GroupsController {
  constructor(@Inject(CommandRunner) private readonly commands: CommandRunner) {}

  @Get()
  async list(@Param('store') store: string, @Req() request: RestRequest): Promise<Static<typeof GroupsReply>> {
    const { target, key } = keyRequestOf(this.commands, store, request, KeyQuery);
    const consumersOf = async (group: Fields): Promise<readonly ConsumerReply[] | null> => {
      const words = ['XINFO', 'CONSUMERS', key, group.get('name') as Uint8Array];
      if (!mayRun(request, words)) return null;
      authorize(request, words, store);
      const consumers = itemsOf(await this.commands.run(target, words)).map(replyMap);
      const listed = mostPending(consumers, MAX_LISTED_CONSUMERS);
      return listed.map((each) => ({ ...named(each), idle_ms: Number(each.get('idle')) }));
    };
    const all = itemsOf(await this.commands.run(target, ['XINFO', 'GROUPS', key])).map(replyMap);
    const groups = await runBounded(
      mostPending(all, MAX_LISTED_GROUPS),
      REST_BOUNDS.batchConcurrency,
      async (group) => ({
        ...named(group),
        lag: group.get('lag') === null ? null : Number(group.get('lag')),
        last_delivered_id: utf8Text(group.get('last-delivered-id') as Uint8Array),
        consumer_count: Number(group.get('consumers')),
        consumers: await consumersOf(group),
      }),
    );
    return { group_count: all.length, groups };
  }
}

function mostPending(all: readonly Fields[], count: number): readonly Fields[] {
  return all.toSorted((a, b) => Number(b.get('pending')) - Number(a.get('pending'))).slice(0, count);
}

function named(fields: Fields): Omit<ConsumerReply, 'idle_ms'> {
  const { value, encoding } = textOfBytes(fields.get('name') as Uint8Array);
  return { name: value, name_encoding: encoding, pending: Number(fields.get('pending')) };
}
