/** A real storage node with one partition and one small store, driven over an in-memory bus. */
import { encodeClusterTable, FEATURE_LEVEL, settledPartition, storeFromPreset } from '#libs/control/cluster';
import { ByteWriter, latin1Text } from '#libs/foundation/kernel';
import { STORAGE_DEFAULTS, StorageHost, type StoreShards } from '#libs/hosts/storage-host';
import { encodeCommand, type RespVersion } from '#libs/protocol/resp';
import {
  appendOperation,
  beginOperationsFrame,
  finishOperationsFrame,
  OPERATION_FLAGS,
  RepliesReader,
  REPLY_STATUS,
  subjectsOf,
} from '#libs/protocol/wire';
import { CollectingLogger, CollectingTelemetry, ManualNetwork, SeededRng } from '#libs/testing/test-ports';
import { forcedCompression } from '../../../../test/support/forced-compression.js';
import { SHARED_DIGESTS } from '../../../../test/support/shared-digests.js';
import { SHARED_SCRIPTS } from '../../../../test/support/shared-scripts.js';
import type { CommandTable } from '../table/command-table.js';

export const PARTITION = 0;
const CLUSTER = 'test';
const NODE_ID = 'storage-1';
const GATEWAY_ID = 'gateway-1';
const GATEWAY_INCARNATION = 1;
const TABLE_VERSION = 1;
const EPOCH = 1;
const DEADLINE_MS = 2_000;
const STORE_ID = 0;
const WAIT_STEP_MS = 10;
/** Smaller than users may configure, so that a spec can fill the store quickly. */
const STORE_LIMIT_BYTES = 128 * 1024;
const SUBJECTS = subjectsOf(CLUSTER);

export interface Operation {
  readonly commandId: number;
  readonly words: readonly (string | Uint8Array)[];
  readonly database: number;
  readonly protocol: RespVersion;
}

export class SingleNode {
  readonly host: StorageHost;
  private readonly network = new ManualNetwork();
  private readonly bus = this.network.bus();
  private readonly logger = new CollectingLogger();
  private readonly writer = new ByteWriter();
  private readonly replies: string[] = [];
  private sequence = 0;

  /** The node's timers fire only while a write waits for compression, so otherwise only commands remove expired keys. */
  constructor(commands: CommandTable, wallMs: () => number, storeLimitBytes = STORE_LIMIT_BYTES) {
    const { network, logger } = this;
    const ports = {
      control: network.bus(),
      data: network.bus(),
      clock: { wallMs, monotonicMs: () => network.time.monotonicMs() },
      timers: network.time,
      rng: new SeededRng(),
      logger,
      telemetry: new CollectingTelemetry(),
      scripts: SHARED_SCRIPTS,
      digests: SHARED_DIGESTS,
      ...forcedCompression().ports,
    };
    const options = {
      ...STORAGE_DEFAULTS,
      cluster: CLUSTER,
      nodeId: NODE_ID,
      softwareVersion: '0',
      advertise: { host: 'localhost', adminPort: 0 },
      zone: '',
      weight: 1,
      ...forcedCompression().options,
    };
    this.host = new StorageHost(ports, options, commands);
    this.host.start();
    this.bus.subscribe(SUBJECTS.allReplies(GATEWAY_ID), ({ payload }) => this.readReplies(payload));
    this.publishTable(storeLimitBytes);
  }

  get store(): StoreShards {
    return this.host.stores.get(STORE_ID)!;
  }

  /** Sends one operation and returns its RESP reply as Latin-1 text. */
  execute({ commandId, words, database, protocol }: Operation): string {
    const { writer } = this;
    const buffer = encodeCommand(words);
    const flags = protocol === 3 ? OPERATION_FLAGS.resp3 : 0;
    const { length } = buffer;
    const fields = { commandId, flags, database, storeId: STORE_ID, trace: undefined, buffer, offset: 0, length };
    const sequence = ++this.sequence;
    writer.reset();
    beginOperationsFrame(writer);
    appendOperation(writer, fields, sequence, PARTITION, EPOCH, 0, DEADLINE_MS);
    finishOperationsFrame(writer, GATEWAY_INCARNATION, sequence, TABLE_VERSION, 1);
    const replyTo = SUBJECTS.replies(GATEWAY_ID, `${NODE_ID}.1`);
    this.bus.publish(SUBJECTS.operations(NODE_ID), writer.toBytes(), { replyTo });
    this.network.settle();
    for (let waitedMs = 0; this.replies.length === 0 && waitedMs < DEADLINE_MS; waitedMs += WAIT_STEP_MS) {
      if (this.store.engine.compression === undefined) break;
      this.network.time.advance(WAIT_STEP_MS);
    }
    // The node turns an exception in a command into an error reply and a log entry.
    expect(this.logger.matching(/command failed/)).toEqual([]);
    expect(this.replies).toHaveLength(1);
    return this.replies.pop()!;
  }

  private readReplies(frame: Uint8Array): void {
    const reader = new RepliesReader();
    reader.open(frame);
    while (reader.advance()) {
      if (reader.status !== REPLY_STATUS.executed) continue;
      this.replies.push(latin1Text(frame, reader.replyOffset, reader.replyLength));
    }
  }

  private publishTable(memoryLimitBytes: number): void {
    const overrides = { name: 'default', memoryLimitBytes, policy: 'noeviction' } as const;
    const table = encodeClusterTable({
      featureLevel: FEATURE_LEVEL,
      clusterId: 'id-1',
      clusterName: CLUSTER,
      hashSeed: 7,
      tableVersion: TABLE_VERSION,
      partitions: [settledPartition(EPOCH, [0])],
      nodes: [
        {
          nodeId: NODE_ID,
          role: 'storage-node',
          incarnation: this.host.incarnation,
          softwareVersion: '0',
          endpoints: { host: 'localhost', respPort: 0, httpPort: 0, adminPort: 0 },
          zone: '',
          weight: 1,
          status: 'up',
        },
      ],
      stores: [{ id: STORE_ID, ...storeFromPreset('general', overrides) }],
      settings: [],
    });
    this.bus.publish(SUBJECTS.table, table);
    this.network.settle();
  }
}
