/** The `prefixes` fault, which moves checked keys to other partitions by changing the store's TOGETHER prefixes. */
import type { Reply } from '../../bench/lib/command-client.js';
import { withLogin } from '../load/logged-in.js';
import type { PrefixWay } from './fault.js';
import type { FaultEntry, Journal } from './journal.js';
import { NotDone, type Scene } from './scene.js';

export const KEYS_MOVED = 'keys moved';
/** They leave most registers, counters and accounts in place, so transfers still cross partitions. */
const PREFIXES = ['r1', 'c1', 'account:d', 'collections:', 'queues:', 'records:', 'history:1'];

export const isMovable = (key: string): boolean => PREFIXES.some((prefix) => key.startsWith(prefix));

/** Includes a change that is in progress. */
export const prefixChangesIn = ({ entries }: Journal): FaultEntry[] =>
  entries.filter(({ fault, spared }) => fault.kind === 'prefixes' && spared === undefined);

/** The cluster is healthy between two faults, so a refusal is a finding. */
export function changePrefixes(gateway: string, way: PrefixWay, { cluster, count }: Scene): Promise<void> {
  const command = ['STORE', 'ALTER', 'default', ...(way === 'gather' ? ['TOGETHER', ...PREFIXES] : ['NOTOGETHER'])];
  return withLogin(cluster.addressOf(gateway), async (connection) => {
    const keysToMove = async (): Promise<number> => {
      const plan = (await connection.call(...command, 'DRYRUN')) as readonly Reply[];
      return Number(plan[plan.indexOf('keys') + 1]);
    };
    const keys = await keysToMove();
    if (keys === 0) throw new NotDone('no key would move');
    await connection.call(...command, 'FORCE');
    if ((await keysToMove()) !== 0) throw new Error('the change was acknowledged, but keys have yet to move');
    count(KEYS_MOVED, keys);
  });
}
