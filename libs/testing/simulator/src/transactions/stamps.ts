/** Plain commands that write, delete and read a whole group of keys. Each must find all of its keys in the same state. */
import type { SimRng } from '../sim-rng.js';
import type { Reply, TransactionClient, Words } from './transaction-client.js';
import type { HotRead, TransactionWorkload, WorkloadParts } from './workload.js';

const KEYS = ['{stamp}a', '{stamp}b', 'stamp:c', 'stamp:d', 'stamp:e'];
const COMMANDS = ['MSET', 'MSET', 'MSETEX', 'DEL', 'UNLINK', 'MGET', 'MGET', 'MGET', 'EXISTS', 'TOUCH'];

/** Only for levels at which these commands are atomic. */
export class Stamps implements TransactionWorkload {
  readonly keys = KEYS;
  readonly hotReads: readonly HotRead[] = [(client) => this.sendUnstamped(client, 'MGET')];
  private stamps = 0;
  private readonly failed = new Set<Reply>();
  private readonly seen = new Set<Reply>();

  constructor(private readonly parts: WorkloadParts) {}

  send(client: TransactionClient, rng: SimRng): void {
    const name = rng.pick(COMMANDS);
    if (name.startsWith('MSET')) this.write(client, name);
    else this.sendUnstamped(client, name);
  }

  private sendUnstamped(client: TransactionClient, name: string): void {
    client.command([name, ...KEYS], (outcome, [reply]) => {
      if (outcome !== 'ok') return;
      if (name === 'MGET') this.check(reply as readonly Reply[]);
      else if (reply !== 0 && reply !== KEYS.length) this.parts.report(`${name} found ${Number(reply)} of the stamps`);
    });
  }

  readOf(key: string): Words {
    return ['GET', key];
  }

  verify(values: readonly Reply[]): void {
    this.check(values);
    const stamp = [...this.failed].find((each) => this.seen.has(each));
    if (stamp !== undefined) this.parts.report(`a failed MSET took effect\n${String(stamp)}`);
  }

  private write(client: TransactionClient, name: string): void {
    const stamp = `s${++this.stamps}`;
    const pairs = KEYS.flatMap((key) => [key, stamp]);
    client.command(name === 'MSET' ? [name, ...pairs] : [name, `${KEYS.length}`, ...pairs], (outcome) => {
      if (outcome === 'failed') this.failed.add(stamp);
    });
  }

  private check(values: readonly Reply[]): void {
    this.seen.add(values[0]);
    if (new Set(values).size > 1) this.parts.report(`the stamps differ\n${JSON.stringify(values)}`);
  }
}
