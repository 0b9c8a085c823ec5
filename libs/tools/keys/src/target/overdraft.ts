/**
 * Lets a restore exceed the limit of a full store with compressed values. The target has other dictionaries than the source
 * had, and may save less. Its writes then go through a script, which a full store allows within its overdraft.
 */
import type { Words } from '#libs/protocol/rdb';
import { RespError, type RespValue } from '#libs/protocol/resp';
import type { Connection, Place, Unit } from '#libs/tools/client';
import { readStatistics, type StoreFields } from '../job/store-definitions.js';
import { countWithin, type UnitSender } from './unit-sender.js';

/** The allowed excess, as a share of the limit or of the saving, whichever is less. */
const EXCESS_SHARE = 1 / 8;
const SCRIPT = '#!lua flags=allow-oom\nreturn redis.pcall(ARGV[1], KEYS[1], unpack(ARGV, 2))';

export class Overdraft implements UnitSender {
  /** The stores that have refused a write. Later writes use the script at once, so that none overtakes a refused one. */
  private readonly full = new Set<string>();

  constructor(
    private readonly target: Connection,
    private readonly stores: readonly StoreFields[],
  ) {}

  async run(units: readonly Unit[], place: Place): Promise<RespValue[][]> {
    const results = this.full.has(place.store) ? [] : await this.target.run(units, place);
    const open = [...units.keys()].filter((i) => results.at(i)?.some(isOutOfMemory) ?? true);
    while (open.length > 0) {
      const count = countWithin(
        open.map((i) => units[i]),
        await this.roomIn(place.store),
      );
      // A unit that is too large is sent as it is, so that the store gives the reason.
      const taken = open.splice(0, Math.max(count, 1));
      const sent = taken.map((i) => (count === 0 ? units[i] : units[i].map(inScript)));
      for (const [at, replies] of (await this.target.run(sent, place)).entries()) results[taken[at]] = replies;
      const refusal = taken.map((i) => results[i]).find((replies) => replies.some(isOutOfMemory));
      if (refusal !== undefined) for (const i of open.splice(0)) results[i] = refusal;
      else if (count > 0) this.full.add(place.store);
    }
    return results;
  }

  /** Returns how many more bytes may be written. A store without a limit of its own shares that of the nodes with all others. */
  private async roomIn(name: string): Promise<number> {
    const store = this.stores.find((each) => each.name === name)!;
    let [usedBytes, limitBytes, savedBytes] = [0, 0, 0];
    for (const each of store['memory_limit_bytes'] === 0 ? this.stores : [store]) {
      const statistic = await readStatistics(this.target, each.name);
      usedBytes += statistic('used_bytes');
      limitBytes += each === store ? statistic('limit_bytes') : statistic('used_bytes');
      savedBytes += statistic('compression_saved_bytes');
    }
    if (savedBytes === 0) return 0;
    return (limitBytes + Math.min(limitBytes, savedBytes) * EXCESS_SHARE - usedBytes) / store.replicas;
  }
}

function isOutOfMemory(reply: RespValue): boolean {
  return reply instanceof RespError && reply.message.startsWith('OOM');
}

function inScript([command, key, ...rest]: Words): Words {
  return ['EVAL', SCRIPT, '1', key, command, ...rest];
}
