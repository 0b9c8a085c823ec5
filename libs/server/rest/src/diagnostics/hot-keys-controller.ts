import { Controller, Get, Inject, Query, Req } from '@nestjs/common';
import { utf8Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import { callerOf } from '../access/authorize.js';
import { textOfBytes } from '../batch/batch-text.js';
import { CommandRunner } from '../commands/command-runner.js';
import { HotKeysQuery } from '../cluster/cluster-queries.js';
import { failure } from '../problems/problem.js';
import type { RestRequest } from '../http/request-context.js';
import { API_PREFIX } from '../rest-options.js';
import { validated } from '../http/validation.js';
import { replyMap } from '../commands/reply-map.js';
import type { Static } from '../http/schema.js';
import type { HotKeyReply, HotKeysReply } from './diagnostics-schemas.js';

/** The most requested keys of the cluster, as HOTKEYS reports them. */
@Controller(`${API_PREFIX}/cluster/hotkeys`)
export class HotKeysController {
  constructor(@Inject(CommandRunner) private readonly commands: CommandRunner) {}

  @Get()
  async list(
    @Req() request: RestRequest,
    @Query() query: Record<string, unknown>,
  ): Promise<Static<typeof HotKeysReply>> {
    const { count, store } = validated(HotKeysQuery, query);
    const caller = callerOf(request);
    if (store !== undefined && !caller.allowsStore(store))
      throw failure('NO_PERMISSION', 'this user may not use that store');
    const words = ['HOTKEYS'];
    if (count !== undefined) words.push('COUNT', count);
    if (store !== undefined) words.push('STORE', this.commands.store(store).name);
    const keys = await this.commands.observe(request, words, caller.visibleKeys());
    return { keys: keys.map(hotKeyReply) };
  }
}

function hotKeyReply(map: RespValue): HotKeyReply {
  const fields = replyMap(map);
  const { value: key, encoding } = textOfBytes(fields.get('key') as Uint8Array);
  return {
    key,
    key_encoding: encoding,
    store: utf8Text(fields.get('store') as Uint8Array),
    database: Number(fields.get('database')),
    node: utf8Text(fields.get('node') as Uint8Array) || null,
    requests: Number(fields.get('requests')),
    requests_per_second: Number(fields.get('requests_per_second')),
  };
}
