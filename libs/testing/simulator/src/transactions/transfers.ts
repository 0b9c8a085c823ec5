/** Transfers between accounts that start at zero. Every transaction that reads all accounts must see the sum zero. */
import type { OperationOutcome } from '../history.js';
import type { SimRng } from '../sim-rng.js';
import { FORMS, type OnOutcome, type Reply, type TransactionClient, type Words } from './transaction-client.js';
import type { HotRead, RequestSpan, TransactionWorkload, WorkloadParts } from './workload.js';

/** Half of the accounts share a partition. */
export const ACCOUNTS = ['{bank}a', '{bank}b', '{bank}c', 'account:d', 'account:e', 'account:f'];
/** Large enough that a lost and a repeated transfer rarely cancel out. */
const MAX_AMOUNT = 1_000;

/**
 * This script writes back the values that it read, so it loses updates unless it is isolated. The keys are in KEYS or
 * in ARGV.
 */
const TRANSFER = `
local from, to, amount = KEYS[1] or ARGV[1], KEYS[2] or ARGV[2], tonumber(ARGV[3])
local left, right = tonumber(redis.call('GET', from) or 0), tonumber(redis.call('GET', to) or 0)
redis.call('SET', from, left - amount)
return redis.call('SET', to, right + amount)`;

/** The gateway guesses that the loop goes on, and sends too many calls. The sum is wrong unless it takes them back. */
const TRANSFER_IN_STEPS = `
local from, to, amount = KEYS[1] or ARGV[1], KEYS[2] or ARGV[2], tonumber(ARGV[3])
local goal = redis.call('DECRBY', from, amount - 3) - 3
while redis.call('DECR', from) > goal do end
return redis.call('INCRBY', to, amount)`;

interface Transfer extends RequestSpan {
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

/** Without `tears` and `nowMs`, no tear is allowed and no transfer is remembered. */
type TransferParts = Pick<WorkloadParts, 'isStrict' | 'report'> | WorkloadParts;

export class Transfers implements TransactionWorkload {
  readonly keys = ACCOUNTS;
  readonly hotReads: readonly HotRead[] = [(client) => client.command(['MGET', ...ACCOUNTS], this.auditOf('MGET'))];
  /** The transfers by outcome. One that is in progress counts as unknown. */
  readonly outcomes: Record<OperationOutcome, number> = { ok: 0, failed: 0, unknown: 0 };
  /** The reads whose sum has been checked. */
  audits = 0;
  /** For each account, the lowest and the highest balance that the outcomes of its transfers allow. */
  private readonly ranges = new Map(ACCOUNTS.map((account) => [account, { least: 0, most: 0 }]));
  private readonly history: Transfer[] = [];

  constructor(private readonly parts: TransferParts) {}

  send(client: TransactionClient, rng: SimRng): void {
    const choice = rng.fraction();
    if (choice < 0.7) this.transfer(client, rng);
    else if (choice < 0.9) this.audit(client, rng);
    // At ONE, conflict resolution may let the plain write of a former primary overwrite a later transfer.
    else if (this.parts.isStrict) client.command(['INCRBY', rng.pick(ACCOUNTS), '0'], () => undefined);
  }

  readOf(key: string): Words {
    return ['GET', key];
  }

  verify(balances: readonly Reply[]): void {
    if (!this.acceptTears(sumOf(balances))) this.checkSum(balances, 'in the end');
    for (const [i, [account, { least, most }]] of [...this.ranges].entries()) {
      const balance = Number(balances[i]);
      if (balance >= least && balance <= most) continue;
      this.parts.report(`${account} is ${balance} in the end, but its transfers add up to ${least}..${most}`);
    }
  }

  private transfer(client: TransactionClient, rng: SimRng): void {
    const from = rng.pick(ACCOUNTS);
    const to = rng.pick(ACCOUNTS.filter((account) => account !== from));
    const amount = 1 + rng.below(MAX_AMOUNT);
    const begin = (): OnOutcome => this.record(from, to, amount);
    const form = rng.pick(['multi', 'watch', 'script'] as const);
    if (form === 'multi') return client.multi(transferCommands(from, to, amount), begin());
    if (form === 'script') {
      const source = amount % 2 === 0 ? TRANSFER : TRANSFER_IN_STEPS;
      return client.script(source, [from, to].slice(0, rng.below(3)), [from, to, `${amount}`], begin());
    }
    client.watch([from, to], ([left, right]) => {
      const debit = ['SET', from, `${Number(left) - amount}`];
      const credit = ['SET', to, `${Number(right) + amount}`];
      client.multi([debit, credit], begin());
    });
  }

  private audit(client: TransactionClient, rng: SimRng): void {
    const form = rng.pick([...FORMS, 'MGET'] as const);
    const onOutcome = this.auditOf(form);
    if (form === 'MGET') return client.command([form, ...ACCOUNTS], onOutcome);
    const commands = rng.chance(0.5) ? [['MGET', ...ACCOUNTS]] : ACCOUNTS.map((account) => this.readOf(account));
    client.atomically(form, commands, onOutcome);
  }

  private auditOf(form: string): OnOutcome {
    return (outcome, replies) => {
      if (outcome === 'ok' && this.parts.isStrict) this.checkSum(replies.flat(), `in a read by ${form}`);
    };
  }

  private checkSum(balances: readonly Reply[], when: string): void {
    const sum = sumOf(balances);
    this.audits++;
    if (sum !== 0) this.parts.report(`the sum of the accounts is ${sum} ${when}\n${balances.map(Number).join(' ')}`);
  }

  /** Returns true, and counts one tear, if the debits and credits that may have been lost explain exactly this sum. */
  private acceptTears(sum: number): boolean {
    if (sum === 0 || !('tears' in this.parts)) return false;
    const { tears } = this.parts;
    const possibleSums = new Set([0]);
    for (const transfer of this.history) {
      const { from, to, amount, outcome } = transfer;
      if (outcome === 'failed') continue;
      const before = [...possibleSums];
      if (tears.mayLose(from, transfer)) for (const each of before) possibleSums.add(each + amount);
      if (tears.mayLose(to, transfer)) for (const each of before) possibleSums.add(each - amount);
    }
    if (!possibleSums.has(sum)) return false;
    tears.accept();
    return true;
  }

  /** Adds a transfer to the history, and returns the function that sets its outcome. */
  private remember(from: string, to: string, amount: number): (outcome: OperationOutcome) => void {
    const { history, parts } = this;
    if (!('tears' in parts)) return () => undefined;
    const sent = { from, to, amount, invokeMs: parts.nowMs() };
    const index = history.push({ ...sent, returnMs: Infinity, outcome: 'unknown' }) - 1;
    return (outcome) => (history[index] = { ...sent, returnMs: parts.nowMs(), outcome });
  }

  /** Widens both ranges by the transfer, and narrows them again when its outcome is known. */
  private record(from: string, to: string, amount: number): OnOutcome {
    const { outcomes, ranges, parts } = this;
    const [source, target] = [ranges.get(from)!, ranges.get(to)!];
    source.least -= amount;
    target.most += amount;
    outcomes.unknown++;
    const setOutcome = this.remember(from, to, amount);
    return (outcome) => {
      setOutcome(outcome);
      outcomes.unknown--;
      outcomes[outcome]++;
      if (outcome === 'failed') {
        source.least += amount;
        target.most -= amount;
      } else if (outcome === 'ok' && parts.isStrict) {
        source.most -= amount;
        target.least += amount;
      }
    };
  }
}

export function transferCommands(from: string, to: string, amount: number): Words[] {
  return [
    ['DECRBY', from, `${amount}`],
    ['INCRBY', to, `${amount}`],
  ];
}

/** A missing account counts as zero. */
export function sumOf(balances: readonly Reply[]): number {
  return balances.reduce<number>((sum, balance) => sum + Number(balance), 0);
}
