/**
 * Checks a history whose last operations read every key after healing. Each key must be linearizable, allowing for
 * unknown outcomes. Acknowledged writes must be present at the end, and no read may return a value that was never
 * written.
 *
 * Operations of one connection on one key must keep their order, as in Redis, because gateways guarantee that for
 * pipelines. The report states if only this order is violated. If the search with this order takes too long, the key is
 * checked without it.
 */
import { checkDurability, checkHistory, type History } from '#libs/testing/linearizability';
import type { Journal } from '../nemesis/journal.js';
import { explainLosses, explainViolations } from './explain.js';
import { foreignValues } from './foreign-values.js';
import { repeatedIncrements } from './repeated-increments.js';

export interface Verdict {
  readonly keys: number;
  /** Descriptions of the violations. Empty if there are none. */
  readonly findings: readonly string[];
  /** The number of acknowledged writes. */
  readonly acknowledged: number;
  /** The acknowledged writes that the final values do not reflect. A loss that was overwritten later shows in `violatedKeys`. */
  readonly lost: number;
  /** The amount by which the counters exceed the increments that may have been executed. */
  readonly repeated: number;
  /** The number of keys that are not linearizable. */
  readonly violatedKeys: number;
}

const ORDER_ALONE = 'Without the order of pipelined operations it would be linearizable.';

export function verify(history: History, journal: Journal): Verdict {
  const { findings, violatedKeys } = verifyOrders(history, journal);
  const durability = checkDurability(history);
  findings.push(...foreignValues(history), ...explainLosses(history, durability.losses, violatedKeys, journal));
  if (durability.unverifiedKeys > 0) {
    findings.push(`${durability.unverifiedKeys} keys were not read in the end, so nobody knows what they hold`);
  }
  const repeated = repeatedIncrements(history);
  if (repeated > 0) findings.push(`${repeated} increments were repeated, or executed although they were refused`);
  const [acknowledged, lost] = [durability.acknowledged, durability.lost].map(
    ({ ONE, QUORUM, ALL }) => ONE + QUORUM + ALL,
  );
  return { keys: history.keyCount, findings, acknowledged, lost, repeated, violatedKeys: violatedKeys.size };
}

function verifyOrders(history: History, journal: Journal): { findings: string[]; violatedKeys: ReadonlySet<string> } {
  const kept = checkHistory(history, { keepsClientOrder: true });
  if (kept.verdict === 'linearizable') return { findings: [], violatedKeys: new Set() };
  const plain = checkHistory(history);
  const isNew = (key: string): boolean => !plain.violatedKeys.includes(key);
  const orders = {
    violatedKeys: kept.violatedKeys.filter(isNew),
    violations: kept.violations.filter(({ key }) => isNew(key)),
  };
  const findings = explainViolations(history, plain, journal);
  findings.push(...explainViolations(history, orders, journal).map((text) => `${text}\n${ORDER_ALONE}`));
  if (plain.undecidedKeys.length > 0) {
    findings.push(
      `not judged, since the search would take too long: ${plain.undecidedKeys.join(', ')} (fewer --clients, or more --keys)`,
    );
  }
  return { findings, violatedKeys: new Set([...plain.violatedKeys, ...kept.violatedKeys]) };
}
