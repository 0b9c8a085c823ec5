import { EntryHeader, parseEntryBody } from '#libs/data/engine';
import { EVENT_KINDS, type EventBatch, EventReader, readKeyedBody, REMOVAL_CAUSES } from '#libs/data/events';
import { assert, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { ReplyWriter, type RespVersion } from '#libs/protocol/resp';
import { ALL_COMMANDS } from '../all-commands.js';
import type { CheckpointAnswer, SaveProgress } from '../context/checkpoints.js';
import { type Keyspace, NO_EXPIRY, type StorageContext } from '../context/storage-context.js';
import type { StoreReport } from '../store/store-report.js';
import { unknownCommandText, wrongArityText } from '../table/command-errors.js';
import { arityMatches } from '../table/command-keys.js';
import { CommandTable } from '../table/command-table.js';
import type { Command, StorageCommand } from '../table/command.js';
import { requestOf, wordsOf } from './request-text.js';
import { SingleNode } from './single-node.support.spec.js';

const TABLE = new CommandTable(ALL_COMMANDS);
const WRITE_NAMES = new Map<number, string>([
  [EVENT_KINDS.entrySet, 'set'],
  [EVENT_KINDS.elementsChanged, 'elements'],
  [EVENT_KINDS.entryRangeSet, 'range'],
]);
const CAUSE_NAMES = new Map<number, string>(Object.entries(REMOVAL_CAUSES).map(([name, code]) => [code, name]));

/**
 * Runs storage commands on a real storage node and returns their RESP replies as Latin-1 text. Commands see the node's
 * own keyspace. The spec controls the clock, the value limit and what the node reports about itself.
 */
export class StorageBench {
  protocol: RespVersion = 2;
  database = 0;
  /** The wall clock. Only move it forward. */
  nowMs = 1_700_000_000_000;
  maxValueBytes = 1024 * 1024;
  /** Replaces the cluster's level. */
  featureLevel: number | undefined;
  storeReports: readonly StoreReport[] = [];
  statisticsResets = 0;
  saveProgress: SaveProgress = 'saved';
  checkpointAnswer: CheckpointAnswer = 'begun';
  /** The changes that the node has recorded, such as `set k`, `elements k`, `expiry k`, `deleted k` and `expired k`. */
  readonly events: string[] = [];
  /** The length of all recorded events. */
  loggedBytes = 0;
  private readonly node: SingleNode;
  private fillerCount = 0;

  constructor(storeLimitBytes?: number) {
    const commands = ALL_COMMANDS.map((command) => ('execute' in command ? this.withBenchContext(command) : command));
    this.node = new SingleNode(new CommandTable(commands), () => this.nowMs, storeLimitBytes);
    this.node.host.onEvents = (batch) => this.recordEvents(batch);
  }

  get usedBytes(): number {
    return this.node.store.engine.usedBytes;
  }

  get hits(): number {
    return this.node.store.statistics.hits;
  }

  get misses(): number {
    return this.node.store.statistics.misses;
  }

  /** Runs a line as typed into redis-cli. */
  run(line: string): string {
    return this.runWords(wordsOf(line));
  }

  /** Rejects unknown commands and wrong argument counts first, as a gateway does. */
  runWords(words: readonly string[]): string {
    const request = requestOf(...words);
    const command = TABLE.lookup(request);
    if (command === undefined) return errorReply(unknownCommandText(TABLE, request));
    if (!arityMatches(command, request.count)) return errorReply(wrongArityText(command));
    const { database, protocol } = this;
    return this.node.execute({
      commandId: command.id,
      words: words.map((word) => latin1Bytes(word)),
      database,
      protocol,
    });
  }

  /** Replaces a key with a list of one element. The changes are not listed in {@link events}. */
  putList(key: string, expiresAtMs = NO_EXPIRY): void {
    const { length } = this.events;
    this.runWords(['DEL', key]);
    this.runWords(['RPUSH', key, 'x']);
    if (expiresAtMs !== NO_EXPIRY) this.runWords(['PEXPIREAT', key, String(expiresAtMs)]);
    this.events.length = length;
  }

  /** Fills the store until it rejects even the smallest new entry. */
  fillStore(): void {
    for (const value of ['x'.repeat(2_000), 'x'.repeat(100), '']) {
      while (this.runWords(['SET', `fill${this.fillerCount}`, value]) === '+OK\r\n') this.fillerCount++;
    }
  }

  /** Fills the store, and then the overdraft for the writes that a full store allows. */
  fillStoreAndExpiryReserve(): void {
    const pairs = (): string[] => Array.from({ length: 100 }, (_, i) => [`fill${this.fillerCount + i}`, '']).flat();
    while (this.runWords(['MSET', ...pairs()]) === '+OK\r\n') this.fillerCount += 100;
    this.fillStore();
    let i = 0;
    while (this.runWords(['RENAME', `fill${i}`, `fill${i}`.padEnd(200, '-')]) === '+OK\r\n') i++;
  }

  private withBenchContext(command: StorageCommand): Command {
    return { ...command, execute: (context) => command.execute(this.benchContext(command, context)) };
  }

  private benchContext(command: StorageCommand, context: StorageContext): StorageContext {
    const { request, reply, nowMs, aheadMs, database, history, nodeId } = context;
    return {
      request,
      reply,
      keyspace: checkedKeyspace(command, context),
      nowMs,
      aheadMs,
      database,
      history,
      nodeId,
      limits: { maxValueBytes: this.maxValueBytes },
      encodingThresholds: context.encodingThresholds,
      featureLevel: this.featureLevel ?? context.featureLevel,
      storeReports: () => this.storeReports,
      digests: context.digests,
      nodeStats: context.nodeStats,
      resetStatistics: () => void this.statisticsResets++,
      checkpoints: { savedAtMs: nowMs, request: () => this.checkpointAnswer, save: () => this.saveProgress },
      cuts: context.cuts,
      get erasure() {
        return context.erasure;
      },
      endKey: () => undefined,
      awaitReplicas: (count, timeoutMs) => reply.integer(Math.min(count, timeoutMs)),
      // A reused scratch buffer holds old bytes, so a command must not rely on zeros.
      scratch: (bytes) => context.scratch(bytes).fill(0x58, 0, bytes),
    };
  }

  private recordEvents({ writer: { buffer }, length }: EventBatch): void {
    this.loggedBytes += length;
    const reader = new EventReader();
    reader.open(buffer, 0, length);
    while (reader.advance()) {
      const change = describeChange(reader);
      if (change !== undefined) this.events.push(change);
    }
  }
}

/** Forwards every call to the real keyspace, and throws if the command does something that its row does not declare. */
function checkedKeyspace(command: StorageCommand, { keyspace, database }: StorageContext): Keyspace {
  const { name, notifications, crossesDatabases = false } = command;
  const checkStore = (): void =>
    assert(typeof notifications === 'object', `${name} stores a value, so its row must name a notification`);
  const checkDatabase = (used: unknown): void =>
    assert(crossesDatabases || used === database, `${name} uses another database, so its row needs crossesDatabases`);
  return new Proxy(keyspace, {
    get(target, method: keyof Keyspace) {
      if (method === 'databases') return target.databases;
      return (...args: unknown[]): unknown => {
        if (method === 'setString' || method === 'setRange' || method === 'copy' || method === 'mutate') checkStore();
        if (method === 'lookupInDatabase' || method === 'copy') checkDatabase(args.at(-1));
        return Reflect.apply(target[method], target, args);
      };
    },
  });
}

/** Returns undefined for an event that changes no single key. */
function describeChange(reader: EventReader): string | undefined {
  const { kind, detail, buffer, bodyOffset, bodyLength } = reader;
  if (WRITE_NAMES.has(kind)) {
    const header = new EntryHeader();
    parseEntryBody(buffer, bodyOffset, bodyLength, header);
    return `${WRITE_NAMES.get(kind)} ${latin1Text(buffer, header.keyOffset, header.keyLength)}`;
  }
  if (kind !== EVENT_KINDS.entryRemoved && kind !== EVENT_KINDS.entryExpirySet) return undefined;
  const body = { database: 0, timeMs: 0, keyOffset: 0, keyLength: 0 };
  readKeyedBody(reader, body);
  const name = kind === EVENT_KINDS.entryRemoved ? CAUSE_NAMES.get(detail) : 'expiry';
  return `${name} ${latin1Text(buffer, body.keyOffset, body.keyLength)}`;
}

function errorReply(text: string): string {
  const reply = new ReplyWriter();
  reply.error(text);
  return latin1Text(reply.buffer, 0, reply.length);
}
