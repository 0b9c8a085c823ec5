import { assert } from './assert.js';

/**
 * The bounds of every queue, retry and buffer. The relations between them are checked when the module loads. Bounds
 * that operators can change are the defaults of the configuration.
 */
const KIB = 1024;
const MIB = 1024 * KIB;

export const BOUNDS = {
  /** A node ignores the time of a transaction that is further than this from its own. */
  maxDraftLeadMs: 2_000,
  /** Maximum key length. */
  maxKeyBytes: 64 * KIB,
  /** Default maximum value length (`limits.max_value_bytes`). */
  maxValueBytes: 64 * MIB,
  /** Highest allowed value of `limits.max_value_bytes`. */
  maxConfigurableValueBytes: 512 * MIB,
  /**
   * A command, record or reply of at least this length is passed on in the memory in which it arrived, because
   * allocating a 512 MiB copy blocks the event loop for seconds. Reused buffers also retain at most this much.
   */
  largeBytes: 4 * MIB,
  /**
   * Number of maximum-size values that may queue at a storage node. The deadline of a large operation allows for that
   * many transfers as long as there is progress.
   */
  maxWaitingValues: 4,
  /** Default minimum transfer rate for large values (`limits.transfer_bytes_per_second`). */
  transferBytesPerSecond: 8 * MIB,
  /** Maximum arguments per command (as in Redis before version 7). */
  maxArguments: 1024 * KIB,
  /** Maximum length of an inline command and of each `*N` and `$N` line (Redis: 64 KiB). */
  maxInlineBytes: 64 * KIB,
  /** Maximum size of a bus message. The NATS default max_payload is 1 MiB, and headers count towards it. */
  maxFrameBytes: 960 * KIB,
  /** The lowest NATS max_payload with which a service starts. A keyspace notification with the longest key must fit. */
  minPayloadBytes: 128 * KIB,
  /** A batch of operations or replies is sent early when it reaches this size. */
  flushFrameBytes: 256 * KIB,
  /** Payload size of one PART frame. */
  partBytes: 512 * KIB,
  /** A multi-part message is abandoned if no part is acknowledged for this long. */
  partAckMs: 1_000,
  /** The same timeout for a large message, which blocks no other message and may take a busy member longer. */
  largePartAckMs: 5_000,
  /** Maximum bytes queued behind a message that is being sent in parts, or in a NATS connection. Further frames are rejected. */
  maxLinkQueueBytes: 256 * MIB,
  /** Unacknowledged bytes per storage node, averaged over the nodes, at which the gateway stops sending to a node. */
  linkCreditBytes: 16 * MIB,
  /** Reply bytes in flight from one storage node to one gateway at which the node defers long replies. */
  linkReplyBytes: 16 * MIB,
  /** A read that builds a longer reply needs a grant, which a gateway gives to one client at a time. */
  hugeReplyBytes: 16 * MIB,
  /** A reply of at most this length is never deferred. */
  smallReplyBytes: KIB,
  /** A gateway sends a receipt to a storage node after this many reply bytes. */
  receiptBytes: 256 * KIB,
  /** Maximum messages that one receiver reassembles from parts at a time, and the maximum size of each. */
  maxAssemblies: 4,
  maxAssemblyBytes: 640 * MIB,
  /** Maximum size of one plain command's events that replicas receive together. Larger commands are replicated in pieces. */
  maxJoinedCommandBytes: 128 * MIB,
  /** Maximum operations in flight at a gateway, across all its connections. */
  maxInFlightOperations: 64 * KIB,
  /** Maximum bytes of operations that a gateway holds while their partition changes owner. */
  maxHeldBytes: 64 * MIB,
  /** Reply bytes queued for one slow client before its connection is closed. */
  maxClientOutputBytes: 256 * MIB,
  /** Reply bytes queued for one client before its commands are no longer executed. */
  pauseClientOutputBytes: 4 * MIB,
  /** Input that is buffered for a client that writes a pipeline before it reads the replies. */
  maxReadAheadBytes: 64 * MIB,
  /** Change feed reads that one client may have in progress. Its later commands wait. */
  maxClientFeedReads: 4,
  /** Unfinished pipelined commands of one client before its requests are no longer read. */
  maxPipelinedCommands: 64 * KIB,
  /** Bytes a client may send while blocked by a command or a cluster change before the gateway stops reading from it. */
  maxBlockedInputBytes: MIB,
  /** Maximum memory of a gateway's blocking commands, and of the registrations at a storage node. */
  maxBlockedCommandBytes: 128 * MIB,
  maxRegisteredWaiterBytes: 256 * MIB,
  /** The memory that each key of a blocking command counts for, in addition to the command's bytes. */
  blockedKeyBytes: KIB,
  /** How long a primary keeps the registration of a blocked client, and how often the gateway renews it. */
  waiterLeaseMs: 30_000,
  /** The default and the highest limit on the keys that a storage node tracks for client-side caching. */
  trackedKeys: 1_000_000,
  maxTrackedKeys: 8_000_000,
  /** The default and the highest limit on a gateway's distinct BCAST prefixes. All of them must fit in one frame. */
  trackedPrefixes: 1_024,
  maxTrackedPrefixes: 3_000,
  /** The default memory of a gateway for the replies to hot reads. */
  hotReadBytes: 64 * MIB,
  maxTrackedPrefixBytes: 256,
  waiterRenewalMs: 10_000,
  /** How long later waiters wait for a client that has received a hint. The hint is then sent again. */
  hintTimeoutMs: 500,
  /** The pause before an attempt of a blocking command is repeated after an error. */
  attemptDelayMs: 100,
  /** How long a client waits for an unknown outcome of its pop to be resolved, and how long the gateway keeps trying. */
  maxUnknownPopWaitMs: 15_000,
  maxPopRecoveryMs: 240_000,
  /** How long a shard keeps the reply of a blocking pop for a retry. */
  keptReplyMs: 300_000,
  /** Maximum size of one kept reply, and of all that a store keeps on one node. */
  maxKeptReplyBytes: 2 * MIB,
  maxKeptRepliesBytes: 64 * MIB,
  /** The same two bounds for the replies of transactions that changed nothing. */
  maxUnloggedReplyBytes: 64 * KIB,
  maxUnloggedRepliesBytes: 8 * MIB,
  /** A lower limit for the reply of a plain read, because every one is copied. */
  maxUnloggedReadBytes: 4 * KIB,
  /** Maximum lanes in which one gateway has the replies of transactions kept, over all partitions. */
  maxReplyLanes: 64 * KIB,
  /** Maximum duration of WAIT, including a WAIT without a timeout. */
  maxReplicaWaitMs: 3_600_000,
  /** Minimum interval between two polls of one WAIT. */
  replicaWaitDelayMs: 250,
  /** Default maximum client connections per gateway (`limits.max_clients`). */
  maxClients: 10_000,
  /**
   * Maximum size of a filter table that gateways copy. All reads of a shard with a larger table go to the storage node.
   */
  maxNearFilterTableBytes: 256 * KIB,
  /** Maximum total size of a gateway's filter copies, including the writes recorded since each copy was made. */
  maxNearFilterBytes: 64 * MIB,
  /** Maximum concurrent filter fetches per gateway. */
  maxNearFilterFetches: 128,
  /**
   * Maximum written keys that a gateway records per shard since its filter copy was made. Above this, the copy is
   * unusable until the next fetch.
   */
  maxNearFilterNotes: 4 * KIB,
  /** Maximum length of a channel name or pattern. A keyspace notification channel contains the key, so this exceeds the key limit. */
  maxChannelBytes: 65 * KIB,
  /** Maximum length of a pattern from its first `*` or `[`. Matching time grows with this part. */
  maxWildcardBytes: KIB,
  /** Maximum distinct patterns that the clients of one gateway subscribe to. */
  maxChannelPatterns: 256 * KIB,
  /** Maximum cost of those patterns that no literal text tells apart, so that a message is compared with all of them. */
  maxPatternLoad: 16 * KIB,
  /** Maximum estimated work of comparing one channel with patterns. A step takes about a nanosecond. */
  maxPatternSteps: 128 * MIB,
  /** Maximum channel and pattern subscriptions per client. */
  maxClientSubscriptions: 512 * KIB,
  /** Maximum total size of the channel and pattern names subscribed to at a gateway, counted once per client. */
  maxSubscriptionBytes: 256 * MIB,
  /** The approximate memory of a subscription, excluding its name. */
  subscriptionOverheadBytes: 200,
  /**
   * Maximum bytes of large Pub/Sub messages that a gateway has queued for other gateways, and that it reassembles from
   * them. One message always fits.
   */
  maxLargePublicationBytes: 128 * MIB,
  /** Default bytes queued for a Pub/Sub client before its connection is closed (`limits.pubsub_output_limit`). */
  maxSubscriberOutputBytes: 32 * MIB,
  /** Maximum bytes of outgoing messages buffered while NATS reconnects. */
  maxReconnectBufferBytes: 8 * MIB,
} as const;

assert(BOUNDS.maxChannelBytes < BOUNDS.minPayloadBytes, 'a keyspace notification must fit any bus message');
assert(BOUNDS.maxPopRecoveryMs < BOUNDS.keptReplyMs, 'a reply is kept for as long as its pop may be retried');
assert(BOUNDS.partBytes < BOUNDS.maxFrameBytes, 'a part must fit a frame');
assert(BOUNDS.flushFrameBytes < BOUNDS.maxFrameBytes, 'a batch is flushed before it exceeds a frame');
assert(BOUNDS.maxFrameBytes < BOUNDS.linkCreditBytes, 'a link must be able to send one frame');
assert(
  BOUNDS.maxConfigurableValueBytes + BOUNDS.maxKeyBytes < BOUNDS.maxAssemblyBytes,
  'the largest value must be assemblable',
);
assert(2 * BOUNDS.maxJoinedCommandBytes < BOUNDS.maxAssemblyBytes, 'joined records must be assemblable');
assert(BOUNDS.maxFrameBytes < BOUNDS.largeBytes, 'what is large has come in parts, so its memory is its own');
assert(BOUNDS.pauseClientOutputBytes < BOUNDS.maxClientOutputBytes, 'a client is paused before it is closed');
