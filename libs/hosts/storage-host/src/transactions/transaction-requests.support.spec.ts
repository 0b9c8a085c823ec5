/** Builds transaction requests for a test gateway, and reads their replies and the state of a store. */
import { hcTx } from '#libs/commands';
import { EntryView, isCollectionRoot } from '#libs/data/engine';
import { ByteWriter, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { encodeCommand } from '#libs/protocol/resp';
import {
  type CommandItem,
  ExecuteWriter,
  readTransactionReply,
  type TransactionItem,
  type TransactionRequest,
  writeTransactionRequest,
} from '#libs/protocol/wire';
import type { StoreShards } from '../index.js';
import type { TestGateway, TestOperation } from '../storage-bench.support.spec.js';
import { contents } from '../types/collections.support.spec.js';

export function item(...words: string[]): CommandItem {
  return { kind: 'command', database: 0, isResp3: false, command: encodeCommand(words) };
}

export function operation(partition: number, request: TransactionRequest): TestOperation {
  let writer = new ByteWriter();
  if (request.kind === 'execute') {
    const items = new ExecuteWriter(0);
    for (const each of request.items) items.add(each);
    writer = items.finish(request.spansAll, request.ticket, request.abortsOnError, request.messages);
  } else writeTransactionRequest(writer, request);
  return { command: [], commandId: hcTx.id, partition, bytes: writer.toBytes() };
}

export function execute(...items: TransactionItem[]): TransactionRequest {
  return { kind: 'execute', spansAll: false, items };
}

/** The transaction with the smaller id is the older one. */
export function run(id: string, step: number, ...items: TransactionItem[]): TransactionRequest {
  return { kind: 'run', id, step, startedAtMs: 1, holdsNoLocks: false, items };
}

/** Returns the RESP replies, or else the status. */
export function textOf(reply: string): string {
  const { status, replies } = readTransactionReply(latin1Bytes(reply), 0, reply.length);
  return replies.length === 0 ? status : latin1Text(replies, 0, replies.length);
}

/** Sends a request. Returns `waits` if there is no reply yet. */
export function ask(gateway: TestGateway, partition: number, request: TransactionRequest): string {
  const [reply] = gateway.call(operation(partition, request));
  return reply === undefined ? 'waits' : textOf(reply);
}

/** Describes every entry of a store. Versions and stamps depend on sequences, and are included only with `isExact`. */
export function stateOf(store: StoreShards, isExact: boolean): string[] {
  const { engine } = store;
  const entry = new EntryView();
  const lines: string[] = [];
  for (let partition = 0; partition < engine.partitionCount; partition++) {
    engine.forEach(partition, (ref) => {
      engine.read(ref, entry);
      const { database, buffer, keyOffset, keyLength, valueOffset, valueLength, type, expiresAtMs, version } = entry;
      const key = latin1Text(buffer, keyOffset, keyLength);
      const stamp = isCollectionRoot(buffer, entry) ? engine.collections.stampOf(buffer, valueOffset) : undefined;
      const value =
        type === 0
          ? latin1Text(buffer, valueOffset, valueLength)
          : database === 0 && (contents(store, key, partition) as { elements: unknown }).elements;
      const exact = isExact && { version, stamp };
      lines.push(JSON.stringify({ partition, database, key, type, expiresAtMs, exact, value }));
    });
  }
  return lines.toSorted();
}
