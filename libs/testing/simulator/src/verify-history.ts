/**
 * Checks that each key's history has an order of operations that explains every reply. Operations of one connection on
 * one key must keep their order, as pipelining guarantees.
 */
import { checkHistory, formatViolation, History as CheckedHistory, type Result } from '#libs/testing/linearizability';
import type { History, KeyOperation, Loss } from './history.js';

export interface HistoryVerdict {
  /** For each key that is not linearizable: the key, and the operations that prove it. */
  readonly violations: readonly string[];
  /** Keys whose history the checker could not decide within the step limit. */
  readonly undecidedKeys: readonly string[];
}

/** The number of operations that the search for one key may place, which is about a second of work. */
const MAX_STEPS = 1_000_000;

const KINDS = {
  get: 'read',
  set: 'write',
  delete: 'delete',
  increment: 'increment',
  append: 'append',
} as const;

export function verifyHistory(history: History, maxSteps = MAX_STEPS): HistoryVerdict {
  const checked = new CheckedHistory();
  // Operations were recorded when they ended. Their ids give the order of invocation.
  for (const operation of history.operations.toSorted((a, b) => a.id - b.id)) {
    if (operation.outcome !== 'ok' || !isInSplit(history, operation)) add(checked, operation);
    else if (operation.action.kind !== 'get') add(checked, { ...operation, outcome: 'unknown' });
  }
  for (const [key, losses] of history.losses) {
    const answered = history.operations.filter((operation) => operation.key === key && operation.outcome === 'ok');
    for (const loss of losses) checked.lose(key, lossTimeOf(answered, loss));
  }
  const { violations, violatedKeys, undecidedKeys } = checkHistory(checked, { keepsClientOrder: true, maxSteps });
  const explained = violations.map((violation) => formatViolation(checked, violation));
  const others = violatedKeys.slice(violations.length).map((key) => `key ${key} is not linearizable either`);
  return { violations: [...explained, ...others], undecidedKeys };
}

/**
 * Gateways serve a crashed owner's last value until their leases end, and its successor waits for that. The loss therefore
 * takes effect after those reads, but never after an operation that only the successor can have answered.
 */
function lossTimeOf(answered: readonly KeyOperation[], { atMs, leaseMs }: Loss): number {
  const mayBeLeased = ({ action, answer }: KeyOperation): boolean => action.kind === 'get' && answer !== null;
  const later = answered.filter(({ invokeMs }) => invokeMs > atMs);
  const endMs = later.reduce(
    (ms, operation) => (mayBeLeased(operation) ? ms : Math.min(ms, operation.returnMs)),
    atMs + leaseMs,
  );
  const leased = later.filter((operation) => mayBeLeased(operation) && operation.invokeMs < endMs);
  return leased.reduce((ms, { invokeMs }) => Math.max(ms, invokeMs), atMs);
}

/** During a split, the reply may come from a forgotten primary. A write may then be lost, and a read proves nothing. */
function isInSplit({ splits }: History, { key, invokeMs, returnMs, tableVersion }: KeyOperation): boolean {
  return splits.some((split) => {
    const isMeanwhile = invokeMs <= split.untilMs && returnMs >= split.fromMs;
    return isMeanwhile && tableVersion < split.tableVersion && split.concerns(key);
  });
}

function add(checked: CheckedHistory, operation: KeyOperation): void {
  const { connection, key, action, invokeMs, returnMs, outcome, level } = operation;
  const argument = 'value' in action ? action.value : action.kind === 'increment' ? 1 : null;
  const id = checked.invoke(connection, KINDS[action.kind], key, argument, invokeMs, level);
  if (outcome === 'ok') checked.complete(id, outcome, resultOf(operation), returnMs);
  else if (outcome === 'failed') checked.complete(id, outcome, undefined, invokeMs);
}

function resultOf({ action, answer }: KeyOperation): Result {
  return action.kind === 'delete' ? answer === 1 : action.kind === 'set' ? undefined : answer;
}
