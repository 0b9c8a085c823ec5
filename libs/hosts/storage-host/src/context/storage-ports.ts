import type {
  Bus,
  Clock,
  Codec,
  Digests,
  Disk,
  DiskSpace,
  Logger,
  LongWork,
  OrderedStores,
  ProcessUsage,
  Rng,
  Scripts,
  Stemmers,
  Streams,
  Telemetry,
  Timers,
} from '#libs/foundation/ports';
import type { DeadlineExtensions } from '#libs/hosts/cluster-member';
import type { GatewayAnswers } from '#libs/hosts/script-host';
import type { SharedCalls } from '#libs/protocol/wire';

/** The interfaces through which a storage node performs I/O and reads time and randomness. */
export interface StoragePorts {
  readonly control: Bus;
  readonly data: Bus;
  /** JetStream. Absent if the bus is not NATS. */
  readonly streams?: Streams;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly rng: Rng;
  readonly logger: Logger;
  /** Omitted if the host shares its process, as in a simulation. Heartbeats then report zero CPU time and RSS. */
  readonly processUsage?: ProcessUsage;
  readonly telemetry: Telemetry;
  /** The node's data folder. It is used only if {@link StorageOptions.persistence} is set. */
  readonly disk?: Disk;
  /** Without it, the node accepts writes until its log fails. */
  readonly diskSpace?: DiskSpace | undefined;
  /** On-disk storage for tiered stores and history. Without it, tiered stores use only memory and there is no history. */
  readonly ordered?: OrderedStores;
  /** Why a node with a data folder has no ordered stores. */
  readonly orderedFault?: string;
  /** Returns the name of an RDB file in the data folder, as last seen. */
  readonly rdbFile?: (() => string | undefined) | undefined;
  /** Declares work to the busy reporter. Without it, a long turn counts as a frozen process. */
  readonly longWork?: LongWork;
  /** Extends deadlines while members are busy. Without it, the host uses the default bound. */
  readonly extensions?: DeadlineExtensions;
  /** Without it, the node refuses commands that need a digest. */
  readonly digests?: Digests | undefined;
  /** Without it, the node compresses no values. */
  readonly codec?: Codec | undefined;
  /** Without it, search stems only English words. */
  readonly stemmers?: Stemmers;
  /** The Lua runtime. Without it, the node cannot run scripts or functions. */
  readonly scripts?: Scripts;
  /** Only in a standalone server. */
  readonly gatewayAnswers?: GatewayAnswers | undefined;
  /** Only if this process has a gateway. */
  readonly sharedCalls?: SharedCalls | undefined;
}
