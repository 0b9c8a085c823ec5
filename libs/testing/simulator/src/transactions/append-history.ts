/**
 * Checks that transactions which append unique elements to lists, and read whole lists, are strictly serializable. The
 * final lists give the order of the appends, and a read's length gives its place in that order. The transactions are
 * strictly serializable if these dependencies and real time form no cycle (Kingsbury and Alvaro, "Elle", 2020).
 */
import { DependencyGraph } from './dependency-graph.js';
import { NO_TEARS, type RequestSpan, type TearRules } from './workload.js';

export type ListOperation =
  | { readonly key: string; readonly append: string }
  /** Only transactions with the outcome `ok` have reads. */
  | { readonly key: string; readonly read: readonly string[] };

export interface ListTransaction extends RequestSpan {
  readonly id: number;
  readonly connection: number;
  readonly operations: readonly ListOperation[];
  /** A plain MGET. Like two GETs of different keys, it and another read of its pipeline may take effect in either order. */
  readonly isMget?: boolean;
}

/** The final elements of each key. */
export type Lists = ReadonlyMap<string, readonly string[]>;

/**
 * Returns a violation of atomicity, which holds at every level: a transaction has all of its effects or none, and none
 * if it failed. `tears` decides which partial effects are allowed.
 */
export function findTorn(
  history: readonly ListTransaction[],
  lists: Lists,
  tears: TearRules = NO_TEARS,
): string | undefined {
  const unexplained = new Set<string>();
  for (const [key, elements] of lists) {
    for (const element of elements) {
      if (unexplained.has(`${key} ${element}`)) return `${key} has ${element} twice`;
      unexplained.add(`${key} ${element}`);
    }
  }
  for (const transaction of history) {
    const appends = appendsOf(transaction);
    const kept = appends.filter(({ key, append }) => unexplained.delete(`${key} ${append}`));
    if (kept.length === 0) continue;
    if (transaction.outcome === 'failed') return `a failed transaction took effect\n${describe(transaction)}`;
    const missing = appends.filter((append) => !kept.includes(append));
    if (missing.length === 0) continue;
    if (missing.every(({ key }) => tears.mayLose(key, transaction))) tears.accept();
    else return `a transaction is torn\n${describe(transaction)}\nkept: ${textOf(kept)}`;
  }
  const [element] = unexplained;
  return element === undefined ? undefined : `an element was never appended\n${element}`;
}

/** Returns a violation of strict serializability. `history` is in the order of invocation. */
export function findAnomaly(history: readonly ListTransaction[], lists: Lists): string | undefined {
  const torn = findTorn(history, lists);
  if (torn !== undefined) return torn;
  const kept = new Set([...lists.values()].flat());
  const isKept = (transaction: ListTransaction): boolean =>
    appendsOf(transaction).every(({ append }) => kept.has(append));
  const lost = history.find((transaction) => transaction.outcome === 'ok' && !isKept(transaction));
  if (lost !== undefined) return `an acknowledged transaction is lost\n${describe(lost)}`;
  const committed = history.filter((transaction) => transaction.outcome !== 'failed' && isKept(transaction));
  for (const transaction of committed) {
    const misread = findMisread(transaction, lists);
    if (misread !== undefined) return `${misread}\n${describe(transaction)}`;
  }
  const older = findOlderRead(committed);
  if (older !== undefined) return `a read is older than an earlier one of its connection\n${describe(older)}`;
  const graph = new DependencyGraph<ListTransaction>();
  addDataEdges(graph, committed, lists);
  addConnectionEdges(graph, committed);
  graph.addRealTime(committed, ({ invokeMs, returnMs, outcome }) => [invokeMs, outcome === 'ok' ? returnMs : Infinity]);
  const cycle = graph.findCycle();
  if (cycle === undefined) return undefined;
  const lines = cycle.map(({ node, reason }) => `${describe(node)}\n  precedes the next one: ${reason}`);
  return ['transactions are not strictly serializable', ...lines].join('\n');
}

/** Each read is a prefix of the final list, and the operations of one transaction on a key follow each other directly. */
function findMisread({ operations }: ListTransaction, lists: Lists): string | undefined {
  const lengths = new Map<string, number>();
  for (const operation of operations) {
    const list = lists.get(operation.key) ?? [];
    const isRead = 'read' in operation;
    if (isRead && operation.read.some((element, i) => element !== list[i])) {
      return `a read is not a prefix of the final list\n${operation.key}: ${operation.read.join(' ')}`;
    }
    const before = isRead ? operation.read.length : list.indexOf(operation.append);
    if ((lengths.get(operation.key) ?? before) !== before) return 'a key changed within a transaction';
    lengths.set(operation.key, isRead ? before : before + 1);
  }
  return undefined;
}

function addDataEdges(
  graph: DependencyGraph<ListTransaction>,
  committed: readonly ListTransaction[],
  lists: Lists,
): void {
  const writers = new Map(committed.flatMap((each) => appendsOf(each).map(({ append }) => [append, each] as const)));
  for (const transaction of committed) {
    for (const operation of transaction.operations) {
      const { key } = operation;
      const list = lists.get(key) ?? [];
      const length = 'read' in operation ? operation.read.length : list.indexOf(operation.append);
      const previous = writers.get(list[length - 1]);
      const next = writers.get(list[length]);
      if (previous !== undefined) graph.add(previous, transaction, `it wrote ${key} before`);
      if (next !== undefined) graph.add(transaction, next, `it read ${key} before`);
    }
  }
}

/** The pipelined requests of a connection keep their order on each key. */
function addConnectionEdges(graph: DependencyGraph<ListTransaction>, committed: readonly ListTransaction[]): void {
  const uses = new Map<string, { latest?: ListTransaction; writer?: ListTransaction; mgets: ListTransaction[] }>();
  for (const transaction of committed) {
    if (transaction.outcome !== 'ok') continue;
    for (const operation of transaction.operations) {
      const name = `${transaction.connection} ${operation.key}`;
      const use = uses.get(name) ?? { mgets: [] };
      uses.set(name, use);
      const passed = 'append' in operation ? use.mgets.splice(0) : [];
      for (const earlier of [transaction.isMget === true ? use.writer : use.latest, ...passed])
        if (earlier !== undefined) graph.add(earlier, transaction, 'it was sent before on the same connection');
      if (transaction.isMget === true) use.mgets.push(transaction);
      else use.latest = transaction;
      if ('append' in operation) use.writer = transaction;
    }
  }
}

function findOlderRead(committed: readonly ListTransaction[]): ListTransaction | undefined {
  const lengths = new Map<string, number>();
  return committed.find(({ connection, operations }) =>
    operations.some((operation) => {
      if (!('read' in operation)) return false;
      const earlier = lengths.get(`${connection} ${operation.key}`) ?? 0;
      lengths.set(`${connection} ${operation.key}`, operation.read.length);
      return operation.read.length < earlier;
    }),
  );
}

function appendsOf({ operations }: ListTransaction): Extract<ListOperation, { append: string }>[] {
  return operations.filter((operation) => 'append' in operation);
}

function describe({ id, connection, invokeMs, returnMs, outcome, operations }: ListTransaction): string {
  return `#${id}, connection ${connection}, ${invokeMs.toFixed(1)}..${returnMs.toFixed(1)} ms, ${outcome}: ${textOf(operations)}`;
}

function textOf(operations: readonly ListOperation[]): string {
  const text = (operation: ListOperation): string =>
    'read' in operation
      ? `read ${operation.key} up to ${operation.read.at(-1) ?? 'its start'}`
      : `append ${operation.append} to ${operation.key}`;
  return operations.map(text).join(', ');
}
