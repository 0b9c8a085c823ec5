/**
 * Finishes the transactions that storage nodes report as unresolved, usually because their gateway has stopped. Several
 * gateways may do so at once, also while the transaction's own gateway still runs: the home alone decides.
 */
import { decodeUnresolved, type UnresolvedTransaction } from '#libs/protocol/wire';
import type { GatewayBase } from '../../context/gateway-base.js';
import type { TransactionStatistics } from '../../context/transaction-statistics.js';
import type { Decision, Resolver } from './resolver.js';

/** Further reports are dropped. Storage nodes repeat them. */
const MAX_RECOVERIES = 256;

/** The queue group in which gateways share the reports. */
export const RECOVERY_QUEUE = 'gateways';

export interface RecoveryParts extends Pick<GatewayBase, 'logger' | 'routing'> {
  readonly resolver: Resolver;
  readonly statistics: TransactionStatistics;
}

export class Recovery {
  private readonly running = new Set<string>();
  private isStopped = false;

  constructor(private readonly parts: RecoveryParts) {}

  /** Takes an UNRESOLVED frame. Throws DecodeError. */
  onUnresolved(frame: Uint8Array): void {
    const transaction = decodeUnresolved(frame);
    const { storeId, id, home, participants, isDecided } = transaction;
    const key = [storeId, isDecided ? 'home' : participants[0], id].join(' ');
    const partitionCount = this.parts.routing()?.partitionCount ?? 0;
    if (this.isStopped || this.running.has(key) || this.running.size >= MAX_RECOVERIES) return;
    if (home >= partitionCount || participants.some((partition) => partition >= partitionCount)) return;
    this.running.add(key);
    this.recover(transaction, () => this.running.delete(key));
  }

  stop(): void {
    this.isStopped = true;
  }

  private recover(transaction: UnresolvedTransaction, onEnd: () => void): void {
    const { resolver } = this.parts;
    resolver.askOutcome(transaction, transaction.home, (decision) => {
      if (decision === undefined) return onEnd();
      resolver.resolve(transaction, transaction.participants, decision, (isComplete) => {
        if (this.mayForget(transaction, isComplete)) resolver.forget(transaction, transaction.home);
        if (isComplete) this.record(transaction, decision);
        onEnd();
      });
    });
  }

  /** Only the home's report lists all participants. */
  protected mayForget({ isDecided }: UnresolvedTransaction, isComplete: boolean): boolean {
    return isDecided && isComplete;
  }

  private record({ id, home, participants, isDecided }: UnresolvedTransaction, decision: Decision): void {
    // A report of the home that arrives after `forget` has resolved nothing.
    if (isDecided && decision === 'aborted') return;
    this.parts.statistics.recovered[decision]++;
    const details = { transaction: id, decision, home, participants: participants.join(',') };
    this.parts.logger.log('DEBUG', 'GATEWAY', 'recovered an unresolved transaction', { details });
  }
}
