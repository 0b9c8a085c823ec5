/**
 * All subjects that HyperCache uses. Each starts with `hc.<cluster>.v1`, so that several clusters, and several protocol
 * versions, can share one NATS.
 */
export interface Subjects {
  /** Members announce themselves and their state. Any process may subscribe. */
  readonly heartbeat: string;
  /** The coordinator publishes the cluster table on every change and periodically. */
  readonly table: string;
  /** Request: the current cluster table. */
  readonly tableRequest: string;
  /** Request: a storage node reports that a partition has been copied to its new owner. */
  readonly moveFinished: string;
  /** Request: a storage node reports epochs that it serves under, or has failed to begin. */
  readonly epochReports: string;
  /** Storage nodes report their log positions to the coordinators, which also pass them on to each other. */
  readonly logReports: string;
  /** Request: a gateway asks the coordinator to change stores or settings. */
  readonly change: string;
  /** Request: the cluster events that the coordinators retain. */
  readonly events: string;
  /** A member announces that it is leaving gracefully. */
  readonly leave: string;
  /** Raft messages for one coordinator, by its Raft id. `raftRefusal` carries the reason if the group rejects it. */
  raft(raftId: number): string;
  raftRefusal(raftId: number): string;
  /** Cluster events, `<prefix>.<EventName>`; `clusterEvents` subscribes to all. */
  readonly clusterEvents: string;
  clusterEvent(name: string): string;
  /** Operations for one storage node (data connection). */
  operations(nodeId: string): string;
  /** Replies to one gateway. `link` identifies the link and frame that a "no responders" notice refers to. */
  replies(gatewayId: string, link: string): string;
  /** The pattern to which a gateway subscribes for its replies. */
  allReplies(gatewayId: string): string;
  /** Request: whether a member is alive. */
  ping(nodeId: string): string;
  /** Reports of storage nodes whose disks are full. It has the form of a ping, so that it needs no further NATS permission. */
  readonly fullDisks: string;
  /**
   * Reports of busy processes, for all members, and the request that they stop a script. Both have the form of a ping to
   * an invalid node id, which the NATS permissions of every release allow.
   */
  readonly busy: string;
  readonly killScript: string;
  /** Request: a member pings another member and reports whether it replied. */
  probe(nodeId: string): string;
  /** Notifies a process of the reason why the coordinators do not admit it. */
  refused(nodeId: string): string;
  /** Notifies a process that another process now holds its node id. */
  idLost(nodeId: string): string;
  /** Request: rebuild lost coordinators. Only the coordinators' NATS user may send it, and `savedState`. */
  readonly recovery: string;
  /** Request: a storage node's newest cluster table, for that recovery. */
  savedState(nodeId: string): string;
  /** Request from the leading coordinator: save what a committed table needs, before it is published. */
  prepareTable(nodeId: string): string;
  /** Partition transfers from other storage nodes (data connection). */
  moves(nodeId: string): string;
  /** Request: the changes of a store that a storage node has (data connection). */
  changesOf(nodeId: string): string;
  /** Request: how far a storage node has published its changes of a store in JetStream (data connection). */
  publishedBy(nodeId: string): string;
  /** The change feed of one partition of a store, for any subscriber. */
  changes(store: string, partition: number): string;
  readonly allChanges: string;
  /** Ownership messages between the owners of a partition (control connection). */
  ownership(nodeId: string): string;
  /** Pub/Sub messages, for gateways with channel or pattern subscribers (data connection). */
  readonly publications: string;
  /** Sharded Pub/Sub messages, by a group that is derived from the channel's slot (`shardGroup`). */
  shardPublications(group: number): string;
  /**
   * Request from a gateway: its subscriber counts, for a storage node or another gateway (data connection). The subject
   * matches `tool.*`, so that the NATS permissions of release 0.2.0 allow it and its replies.
   */
  subscriberCounts(nodeId: string): string;
  /** Request: a gateway asks a storage node to sync its log. The subject matches `tool.*` for the same reason. */
  syncLog(nodeId: string): string;
  /** The same request from another storage node, which may not publish to `tool.*`. The subject has the form of a ping. */
  peerSyncLog(nodeId: string): string;
  /**
   * Request to a gateway: PUBLISH and SPUBLISH commands of transactions, which it acknowledges (data connection). The subject
   * has the form of a ping, so that the NATS permissions of release 0.6.0 allow it and its replies.
   */
  relayedMessages(gatewayId: string): string;
  /** Request: a gateway waits for the messages that a storage node relays. The subject matches `tool.*` for the same reason. */
  messageReceipts(nodeId: string): string;
  /** Keyspace notifications, as messages on the Redis keyspace channels. */
  readonly keyspaceEvents: string;
  /** Records from one primary to one replica, and the replica's responses (data connection). */
  replicate(replicaId: string, primaryId: string): string;
  replicated(primaryId: string, replicaId: string): string;
  /** Request from the primary: the records of a group that only this storage node has (data connection). */
  suffixOf(nodeId: string): string;
  /** Request to a previous owner of a partition: the entry history of a store in it (data connection). */
  historyOf(nodeId: string): string;
  /** Request: the last records of the groups that a storage node leads, for its replicas (data connection). */
  positionsOf(nodeId: string): string;
  /** Request: an owner's contents of a shard, for the primary that compares replicas (data connection). */
  compare(nodeId: string): string;
  /** Request: report the progress of a storage node's replica comparison, or start one (data connection). */
  repair(nodeId: string): string;
  /** Request from another gateway: a query of this gateway's diagnostics, such as its slow log (data connection). */
  diagnostics(gatewayId: string): string;
  /** The commands of other gateways, for the MONITOR clients of this one (data connection). */
  monitor(gatewayId: string): string;
  /** Request from a gateway: the state or a profile of any process (data connection). */
  tools(nodeId: string): string;
  /** Notifies a gateway of the blocked clients that can proceed (data connection). */
  hints(gatewayId: string): string;
  /** Notifies a storage node of the blocked clients that no longer wait (data connection). */
  cancellations(nodeId: string): string;
  /** Transactions that wait for a gateway to finish them. Gateways subscribe as one queue group (data connection). */
  readonly unresolvedTransactions: string;
  /** Notifies a storage node that a gateway has tracking clients (data connection). */
  tracking(nodeId: string): string;
  /** Notifies a gateway of the keys that its tracking clients must no longer cache (data connection). */
  invalidations(gatewayId: string): string;
}

/** The receiver of a subject's frames, and whether they travel between two storage nodes. */
export interface FrameRoute {
  readonly receiver: string;
  readonly isBetweenStorageNodes: boolean;
}

const TOKEN = /^[A-Za-z0-9_-]{1,64}$/;

/** Returns whether `name` is a single subject token, as cluster and node names must be. */
export function isSubjectToken(name: string): boolean {
  return TOKEN.test(name);
}

/** Store names may contain dots, which would separate subject tokens. */
export function storeToken(store: string): string {
  return store.replaceAll('.', '%2E');
}

/** Returns the tokens that all subjects of a cluster start with. */
export function subjectPrefixOf(cluster: string): string {
  if (!isSubjectToken(cluster)) {
    throw new RangeError(`cluster name "${cluster}": use 1 to 64 letters, digits, "-" and "_"`);
  }
  return `hc.${cluster}.v1`;
}

export function subjectsOf(cluster: string): Subjects {
  const prefix = subjectPrefixOf(cluster);
  return {
    heartbeat: `${prefix}.ctl.heartbeat`,
    table: `${prefix}.ctl.table`,
    tableRequest: `${prefix}.ctl.table.get`,
    moveFinished: `${prefix}.ctl.move.finished`,
    epochReports: `${prefix}.ctl.epochs`,
    logReports: `${prefix}.ctl.logs`,
    change: `${prefix}.ctl.change`,
    events: `${prefix}.ctl.events`,
    leave: `${prefix}.ctl.leave`,
    raft: (raftId) => `${prefix}.raft.${raftId}`,
    raftRefusal: (raftId) => `${prefix}.raft.${raftId}.refused`,
    clusterEvents: `${prefix}.ev.>`,
    clusterEvent: (name) => `${prefix}.ev.${name}`,
    operations: (nodeId) => `${prefix}.op.${nodeId}`,
    replies: (gatewayId, link) => `${prefix}.re.${gatewayId}.${link}`,
    allReplies: (gatewayId) => `${prefix}.re.${gatewayId}.>`,
    ping: (nodeId) => `${prefix}.node.${nodeId}.ping`,
    fullDisks: `${prefix}.node.~disk.ping`,
    busy: `${prefix}.node.~busy.ping`,
    killScript: `${prefix}.node.~kill.ping`,
    probe: (nodeId) => `${prefix}.node.${nodeId}.probe`,
    refused: (nodeId) => `${prefix}.node.${nodeId}.refused`,
    idLost: (nodeId) => `${prefix}.node.${nodeId}.lost`,
    recovery: `${prefix}.node.~coordinators.recover`,
    savedState: (nodeId) => `${prefix}.node.${nodeId}.saved`,
    prepareTable: (nodeId) => `${prefix}.node.${nodeId}.prepare`,
    moves: (nodeId) => `${prefix}.mv.${nodeId}`,
    changesOf: (nodeId) => `${prefix}.cf.${nodeId}`,
    publishedBy: (nodeId) => `${prefix}.cp.${nodeId}`,
    allChanges: `${prefix}.changes.>`,
    changes: (store, partition) => `${prefix}.changes.${storeToken(store)}.${partition}`,
    ownership: (nodeId) => `${prefix}.own.${nodeId}`,
    publications: `${prefix}.ps.all`,
    shardPublications: (group) => `${prefix}.ps.shard.${group}`,
    subscriberCounts: (nodeId) => `${prefix}.tool.subscribers:${nodeId}`,
    syncLog: (nodeId) => `${prefix}.tool.sync:${nodeId}`,
    peerSyncLog: (nodeId) => `${prefix}.node.~sync:${nodeId}.ping`,
    relayedMessages: (gatewayId) => `${prefix}.node.~messages:${gatewayId}.ping`,
    messageReceipts: (nodeId) => `${prefix}.tool.relayed:${nodeId}`,
    keyspaceEvents: `${prefix}.ps.keys`,
    replicate: (replicaId, primaryId) => `${prefix}.rep.${replicaId}.${primaryId}`,
    replicated: (primaryId, replicaId) => `${prefix}.rea.${primaryId}.${replicaId}`,
    suffixOf: (nodeId) => `${prefix}.suf.${nodeId}`,
    historyOf: (nodeId) => `${prefix}.past.${nodeId}`,
    positionsOf: (nodeId) => `${prefix}.pos.${nodeId}`,
    compare: (nodeId) => `${prefix}.cmp.${nodeId}`,
    repair: (nodeId) => `${prefix}.fix.${nodeId}`,
    diagnostics: (gatewayId) => `${prefix}.diag.${gatewayId}`,
    hints: (gatewayId) => `${prefix}.hint.${gatewayId}`,
    cancellations: (nodeId) => `${prefix}.cancel.${nodeId}`,
    unresolvedTransactions: `${prefix}.tx.unresolved`,
    tracking: (nodeId) => `${prefix}.track.${nodeId}`,
    invalidations: (gatewayId) => `${prefix}.inv.${gatewayId}`,
    monitor: (gatewayId) => `${prefix}.mon.${gatewayId}`,
    tools: (nodeId) => `${prefix}.tool.${nodeId}`,
  };
}

/**
 * Returns the frame direction of an operations, replies, moves or replication subject. Returns undefined for all other
 * subjects, which operators and other programs may read.
 */
export function frameRouteOf(subject: string): FrameRoute | undefined {
  const [, , , kind, receiver] = subject.split('.');
  if (kind === 'mv' || kind === 'rep') return { receiver, isBetweenStorageNodes: true };
  return kind === 'op' || kind === 're' ? { receiver, isBetweenStorageNodes: false } : undefined;
}
