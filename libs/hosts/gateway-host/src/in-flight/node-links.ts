import type { RoutingTable } from '#libs/control/cluster';
import { FrameSlab } from '#libs/protocol/wire';
import type { GatewayBase } from '../context/gateway-base.js';
import { type InFlightFrame, NodeLink } from './node-link.js';
import { NodeTraffic } from './node-traffic.js';

/** A node id cannot contain this suffix. */
const LARGE_SUFFIX = '~large';

interface ParsedSubject {
  readonly subject: string;
  readonly link: NodeLink | undefined;
  readonly token: string;
}
const NO_REPLY: ParsedSubject = { subject: '', link: undefined, token: '' };

/** The meaning of an operation depends on the store definitions and the settings, and its compression on the users. */
function hasSameStores({ table: before }: RoutingTable, { table }: RoutingTable): boolean {
  const [old, now] = [before, table].map(({ stores, settings, users }) => JSON.stringify([stores, settings, users]));
  return old === now;
}

/**
 * The gateway's links to storage nodes. They persist across tables by node id, and are looked up by the current table's
 * node index.
 */
export class NodeLinks {
  /** The bytes sent and not yet answered, over all links except those for large commands. */
  inFlightBytes = 0;
  private readonly byId = new Map<string, NodeLink>();
  /**
   * The links for large commands, by node id. Each is created on first use, and keeps large commands from delaying
   * others.
   */
  private readonly large = new Map<string, NodeLink>();
  private byIndex: (NodeLink | undefined)[] = [];
  private readonly dirty: NodeLink[] = [];
  private readonly slab = new FrameSlab();
  private readonly repliesPrefix: string;
  /** The last reply subject and its parts. All replies of a node have the same subject. */
  private lastReply = NO_REPLY;

  constructor(private readonly base: GatewayBase) {
    const { subjects, options } = base;
    const shared = base.ports.sharedCalls;
    if (shared !== undefined) {
      shared.find = (incarnation, sequence) => {
        const link = this.byId.get(shared.node?.nodeId ?? '');
        return link?.incarnation === incarnation ? link.frames.get(sequence)?.calls : undefined;
      };
    }
    this.repliesPrefix = subjects.replies(options.nodeId, '');
  }

  onTable(routing: RoutingTable, before: RoutingTable | undefined): void {
    this.byIndex = routing.nodes.map((node) => (node.role === 'storage-node' ? this.linkTo(node.nodeId) : undefined));
    this.lastReply = NO_REPLY;
    const local = this.base.ports.sharedCalls?.node;
    routing.nodes.forEach(({ nodeId, incarnation }, index) => {
      const link = this.byIndex[index];
      if (link !== undefined) link.isLocal = nodeId === local?.nodeId && incarnation === local.incarnation;
    });
    for (const links of [this.byId, this.large]) {
      for (const id of links.keys()) if (routing.nodeIndexOf(id) < 0) links.delete(id);
    }
    for (const link of this.all()) link.introductions.forget();
    if (before !== undefined && hasSameStores(before, routing)) return;
    for (const link of this.all()) link.neededTable = routing.tableVersion;
  }

  /** The link to a node of the current table. */
  at(nodeIndex: number): NodeLink | undefined {
    return this.byIndex[nodeIndex];
  }

  /**
   * Returns the frames that were sent to processes which the new table shows as down or replaced. A node that left
   * gracefully has already answered everything.
   */
  lostFrames(before: RoutingTable, routing: RoutingTable): readonly InFlightFrame[] {
    return before.nodes.flatMap(({ nodeId, incarnation }) => {
      const node = routing.nodes[routing.nodeIndexOf(nodeId)];
      const isLost = node !== undefined && (node.status === 'down' || node.incarnation !== incarnation);
      const links = isLost ? [this.byId.get(nodeId), this.large.get(nodeId)] : [];
      return links.flatMap((link) => link?.frames.toArray() ?? []);
    });
  }

  /** The number of links that share the credit. It is at least 1. */
  get count(): number {
    return Math.max(1, this.byId.size);
  }

  /** The links for ordinary commands, by node id. */
  get byNode(): ReadonlyMap<string, NodeLink> {
    return this.byId;
  }

  all(): Iterable<NodeLink> {
    return [...this.byId.values(), ...this.large.values()];
  }

  /** Returns the link for large commands that leads to the same node as the given link. */
  largeOf({ nodeId, neededTable }: NodeLink): NodeLink {
    const known = this.large.get(nodeId);
    const link = known ?? this.makeLink(nodeId, nodeId + LARGE_SUFFIX);
    link.neededTable = neededTable;
    link.isForLarge = true;
    if (known === undefined) this.large.set(nodeId, link);
    return link;
  }

  /**
   * Returns the link that a reply subject names, and the subject's last token. In a "no responders" notice, that token
   * identifies the frame.
   */
  ofSubject(subject: string): ParsedSubject {
    if (subject !== this.lastReply.subject || this.lastReply.link === undefined) {
      const dot = subject.indexOf('.', this.repliesPrefix.length);
      const name = subject.slice(this.repliesPrefix.length, dot);
      const link = this.byId.get(name) ?? this.large.get(name.slice(0, -LARGE_SUFFIX.length));
      this.lastReply = { subject, link, token: subject.slice(dot + 1) };
    }
    return this.lastReply;
  }

  /** Marks the link as having operations or a receipt to send. Returns true for the first such link of a turn. */
  markDirty(link: NodeLink): boolean {
    if (link.isDirty) return false;
    link.isDirty = true;
    this.dirty.push(link);
    return true;
  }

  /** Removes and returns the first link that has operations or a receipt to send. */
  takeDirty(): NodeLink | undefined {
    // V8 compiles `pop` inline, but `shift` calls into the runtime.
    const link = this.dirty.length > 1 ? this.dirty.shift() : this.dirty.pop();
    if (link !== undefined) link.isDirty = false;
    return link;
  }

  get dirtyCount(): number {
    return this.dirty.length;
  }

  /** Sends a link's frame. Returns the frame if the bus refused it, in which case none of it was executed. */
  flush(link: NodeLink): InFlightFrame | undefined {
    const before = link.inFlightBytes;
    const refused = link.flush();
    this.inFlightBytes += link.inFlightBytes - before;
    return refused;
  }

  /** Records that one of a frame's operations has been answered or abandoned. */
  settle(frame: InFlightFrame): void {
    const { link } = frame;
    const before = link.inFlightBytes;
    link.settle(frame);
    if (!link.isForLarge) this.inFlightBytes += link.inFlightBytes - before;
  }

  private linkTo(nodeId: string): NodeLink {
    const known = this.byId.get(nodeId);
    if (known !== undefined) return known;
    const link = this.makeLink(nodeId, nodeId);
    this.byId.set(nodeId, link);
    return link;
  }

  /** `name` identifies the link in its reply subjects. */
  private makeLink(nodeId: string, name: string): NodeLink {
    const { data: bus, subjects, options, clock, rng } = this.base;
    const subject = subjects.operations(nodeId);
    const prefix = subjects.replies(options.nodeId, `${name}.`);
    const traffic = this.byId.get(nodeId)?.traffic ?? new NodeTraffic(clock);
    return new NodeLink(nodeId, rng.nextU32(), bus, subject, prefix, this.slab, bus.maxPayloadBytes, traffic, options);
  }
}
