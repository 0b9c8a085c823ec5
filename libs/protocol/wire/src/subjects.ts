/**
 * Every subject that HyperCache uses, in one place. All begin with `hc.<cluster>.v1`, so that clusters share one NATS
 * and a later version of the protocol can live beside this one.
 */
export interface Subjects {
  /** Members announce themselves and their state; everybody may listen. */
  readonly heartbeat: string;
  /** The coordinator publishes the cluster table whenever it changes, and now and then. */
  readonly table: string;
  /** Request: the current cluster table. */
  readonly tableRequest: string;
  /** Request: a storage node reports that a partition has been copied to its new owner. */
  readonly moveFinished: string;
  /** Request: a storage node reports epochs that it serves under, or has failed to begin. */
  readonly epochReports: string;
  /** Request: a gateway asks the coordinator to change stores or settings. */
  readonly change: string;
  /** Request: the cluster events that coordinators remember. */
  readonly events: string;
  /** A member leaves on purpose. */
  readonly leave: string;
  /** Raft messages for one coordinator, by its id in the group; a coordinator that is refused hears here why. */
  raft(raftId: number): string;
  raftRefusal(raftId: number): string;
  /** Cluster events, `<prefix>.<EventName>`; `clusterEvents` subscribes to all. */
  readonly clusterEvents: string;
  clusterEvent(name: string): string;
  /** Operations for one storage node (data connection). */
  operations(nodeId: string): string;
  /** Replies to one gateway; `link` tells which link and frame a "no responders" notice belongs to. */
  replies(gatewayId: string, link: string): string;
  /** What a gateway subscribes to for its replies. */
  allReplies(gatewayId: string): string;
  /** Request: whether a member is alive. */
  ping(nodeId: string): string;
  /** Request: a member pings another one, and tells whether it answered. */
  probe(nodeId: string): string;
  /** A process hears here why the coordinators do not take it in. */
  refused(nodeId: string): string;
  /** A process hears here that another one counts as its node. */
  idLost(nodeId: string): string;
  /** Partition copies from other storage nodes (data connection). */
  moves(nodeId: string): string;
  /** Request: the changes of a store that a storage node has (data connection). */
  changesOf(nodeId: string): string;
  /** Request: how far a storage node has published its changes of a store in JetStream (data connection). */
  publishedBy(nodeId: string): string;
  /** What happened to a store's entries in one partition, for everybody who wants to follow. */
  changes(store: string, partition: number): string;
  readonly allChanges: string;
  /** Who may decide about a partition, among its owners (control connection). */
  ownership(nodeId: string): string;
  /** Messages that clients publish, for gateways whose clients listen to channels or patterns (data connection). */
  readonly publications: string;
  /** Those for one channel alone, by a part of its slot (`shardGroup`). */
  shardPublications(group: number): string;
  /** What happens to keys, as messages of Redis's keyspace channels. */
  readonly keyspaceEvents: string;
  /** Records from one primary for one replica, and what the replica answers (data connection). */
  replicate(replicaId: string, primaryId: string): string;
  replicated(primaryId: string, replicaId: string): string;
  /** Request: what a storage node alone has of a group, asked by its primary (data connection). */
  suffixOf(nodeId: string): string;
  /** Request: what a store's entries were in a partition, of an owner that had it before the asking one (data connection). */
  pastOf(nodeId: string): string;
  /** Request: the last records of the groups that a storage node leads, for its replicas (data connection). */
  positionsOf(nodeId: string): string;
  /** Request: what an owner has of a shard, for the primary that compares copies (data connection). */
  compare(nodeId: string): string;
  /** Request: how far a storage node has compared copies, or that it is to begin (data connection). */
  repair(nodeId: string): string;
}

/** Who reads the frames of a subject, and whether another storage node sends them. */
export interface FrameWay {
  readonly receiver: string;
  readonly isBetweenStorageNodes: boolean;
}

const TOKEN = /^[A-Za-z0-9_-]{1,64}$/;

/** Names of clusters and nodes are single subject tokens. */
export function isSubjectToken(name: string): boolean {
  return TOKEN.test(name);
}

/** Stores' names may hold dots, which part tokens. */
export function storeToken(store: string): string {
  return store.replaceAll('.', '%2E');
}

export function subjectsOf(cluster: string): Subjects {
  if (!isSubjectToken(cluster)) {
    throw new RangeError(`cluster name "${cluster}": use 1 to 64 letters, digits, "-" and "_"`);
  }
  const prefix = `hc.${cluster}.v1`;
  return {
    heartbeat: `${prefix}.ctl.heartbeat`,
    table: `${prefix}.ctl.table`,
    tableRequest: `${prefix}.ctl.table.get`,
    moveFinished: `${prefix}.ctl.move.finished`,
    epochReports: `${prefix}.ctl.epochs`,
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
    probe: (nodeId) => `${prefix}.node.${nodeId}.probe`,
    refused: (nodeId) => `${prefix}.node.${nodeId}.refused`,
    idLost: (nodeId) => `${prefix}.node.${nodeId}.lost`,
    moves: (nodeId) => `${prefix}.mv.${nodeId}`,
    changesOf: (nodeId) => `${prefix}.cf.${nodeId}`,
    publishedBy: (nodeId) => `${prefix}.cp.${nodeId}`,
    allChanges: `${prefix}.changes.>`,
    changes: (store, partition) => `${prefix}.changes.${storeToken(store)}.${partition}`,
    ownership: (nodeId) => `${prefix}.own.${nodeId}`,
    publications: `${prefix}.ps.all`,
    shardPublications: (group) => `${prefix}.ps.shard.${group}`,
    keyspaceEvents: `${prefix}.ps.keys`,
    replicate: (replicaId, primaryId) => `${prefix}.rep.${replicaId}.${primaryId}`,
    replicated: (primaryId, replicaId) => `${prefix}.rea.${primaryId}.${replicaId}`,
    suffixOf: (nodeId) => `${prefix}.suf.${nodeId}`,
    pastOf: (nodeId) => `${prefix}.past.${nodeId}`,
    positionsOf: (nodeId) => `${prefix}.pos.${nodeId}`,
    compare: (nodeId) => `${prefix}.cmp.${nodeId}`,
    repair: (nodeId) => `${prefix}.fix.${nodeId}`,
  };
}

/** Of subjects for operations, replies, copies and records; undefined of all others, which people and other programs may read. */
export function frameWayOf(subject: string): FrameWay | undefined {
  const [, , , kind, receiver] = subject.split('.');
  if (kind === 'mv' || kind === 'rep') return { receiver, isBetweenStorageNodes: true };
  return kind === 'op' || kind === 're' ? { receiver, isBetweenStorageNodes: false } : undefined;
}
