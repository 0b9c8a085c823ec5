import { Controller, Get, Inject, Req } from '@nestjs/common';
import { utf8Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import { callerOf } from '../access/authorize.js';
import { CommandRunner } from '../commands/command-runner.js';
import type { RestRequest } from '../http/request-context.js';
import { API_PREFIX } from '../rest-options.js';
import { replyMap } from '../commands/reply-map.js';

/** The TOGETHER prefixes that STORE ADVICE recommends. */
@Controller(`${API_PREFIX}/cluster/advice`)
export class AdviceController {
  constructor(@Inject(CommandRunner) private readonly commands: CommandRunner) {}

  @Get()
  async list(@Req() request: RestRequest): Promise<{ readonly advice: readonly Record<string, unknown>[] }> {
    const maps = await this.commands.observe(request, ['STORE', 'ADVICE'], callerOf(request).visibleKeys());
    return {
      advice: maps.map((map) => Object.fromEntries(Array.from(replyMap(map), ([name, value]) => [name, plain(value)]))),
    };
  }
}

function plain(value: RespValue): unknown {
  if (value instanceof Uint8Array) return utf8Text(value);
  return Array.isArray(value) ? value.map(plain) : value;
}
