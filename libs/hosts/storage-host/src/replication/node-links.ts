/** A storage node's links to its replicas and its intakes from primaries, by node id, and their bus subjects. */
import { NO_NODE, type RoutingTable } from '#libs/control/cluster';
import type { EventBatch } from '#libs/data/events';
import type { RecordRuns } from '#libs/durability/replication';
import { BOUNDS, DecodeError } from '#libs/foundation/kernel';
import type { Bus, BusMessage, BusSubscription, Rng } from '#libs/foundation/ports';
import {
  decodePartAck,
  encodePartAck,
  FRAME_TYPES,
  PartSender,
  readFrameType,
  type Subjects,
} from '#libs/protocol/wire';
import { hasReturned } from './group-roles.js';
import type { OwnerSyncs } from './owner-syncs.js';
import { PrimaryIntake, type PrimaryIntakeParts } from './primary-intake.js';
import { ReplicaLink, type ReplicaLinkParts } from './replica-link.js';

/** The most storage nodes in a cluster, which bounds the number of links. */
const MAX_PEERS = 512;

export interface NodeLinksParts {
  readonly bus: Bus;
  readonly rng: Rng;
  readonly subjects: Subjects;
  readonly nodeId: string;
  readonly link: Omit<ReplicaLinkParts, 'incarnation'>;
  readonly intake: PrimaryIntakeParts;
  readonly syncs: Pick<OwnerSyncs, 'onRequest' | 'onReply'>;
  nowMs(): number;
}

export class NodeLinks {
  readonly links = new Map<string, ReplicaLink>();
  readonly intakes = new Map<string, PrimaryIntake>();
  /** The last token of each subject. A new string would have to be hashed for every lookup. */
  private readonly peers = new Map<string, string>();

  constructor(private readonly parts: NodeLinksParts) {}

  /** Whether this node has no replicas and follows no primary. Turns then have no replication cost. */
  get isEmpty(): boolean {
    return this.links.size === 0 && this.intakes.size === 0;
  }

  /** Whether no link has work in a turn without events. */
  get isSteady(): boolean {
    for (const { link } of this.links.values()) if (!link.isSteady) return false;
    return true;
  }

  /** `run` wraps the handler of each message. `isAnswer` is true for the messages of replicas. */
  subscribe(run: (action: () => void, isAnswer: boolean) => void): readonly BusSubscription[] {
    const { bus, subjects, nodeId } = this.parts;
    const to = (pattern: string, isAnswer: boolean): BusSubscription =>
      bus.subscribe(
        pattern,
        ({ subject, payload, noResponders }: BusMessage) => {
          if (noResponders) return;
          const peer = this.peerOf(subject);
          run(() => (isAnswer ? this.onAnswer(peer, payload) : this.onRecords(peer, payload)), isAnswer);
        },
        { isTransient: true },
      );
    return [to(subjects.replicate(nodeId, '*'), false), to(subjects.replicated(nodeId, '*'), true)];
  }

  /** Returns the link to a replica, and creates it if necessary. */
  to(peer: string): ReplicaLink {
    const known = this.links.get(peer);
    if (known !== undefined) return known;
    const { bus, rng, subjects, nodeId, link: parts } = this.parts;
    const subject = subjects.replicate(peer, nodeId);
    const sender = new PartSender(rng.nextU32(), bus.maxPayloadBytes, (frame) => bus.publish(subject, frame));
    // Each link has its own incarnation, because a node that was removed and has returned may remember its old link.
    const link = new ReplicaLink(peer, { ...parts, incarnation: rng.nextU32() }, sender);
    this.links.set(peer, link);
    return link;
  }

  /** Begins the handshake with a replica that this node has no link to yet. */
  open(peer: string): void {
    if (!this.links.has(peer)) this.to(peer).link.ask(this.parts.nowMs());
  }

  /**
   * Drops the links and intakes of nodes that have left the cluster. A node that has returned is asked for its
   * positions at once.
   */
  follow(routing: RoutingTable, before: RoutingTable | undefined): void {
    const isMember = (peer: string): boolean => routing.nodeIndexOf(peer) !== NO_NODE;
    for (const [peer, link] of this.links) {
      if (!isMember(peer)) {
        link.end();
        this.links.delete(peer);
      } else if (before !== undefined && hasReturned(peer, before, routing)) link.link.ask(this.parts.nowMs());
    }
    for (const peer of this.intakes.keys()) if (!isMember(peer)) this.intakes.delete(peer);
  }

  /**
   * Sends the group's records to a candidate. A repeated request does not restart a transfer in progress, which may be
   * a long snapshot.
   */
  sendTail(group: number, epoch: number, to: string): void {
    const { link } = this.to(to);
    if (!link.isBringing(group, epoch)) link.add(group, epoch, 'now');
  }

  /** Stops sending the group's records to all nodes. */
  leave(group: number): void {
    for (const { link } of this.links.values()) if (link.has(group)) link.remove(group);
  }

  /**
   * Sends the turn's records and advances catch-up. The link that exhausts the shared budget moves to the end of the order.
   * Otherwise the first link would take all of a limited rate, and the moves to other targets would time out.
   */
  endTurn(events: EventBatch, runs: RecordRuns, nowMs: number): void {
    const { budget } = this.parts.link;
    let lastSpender: ReplicaLink | undefined;
    for (const each of this.links.values()) {
      if (events.length === 0 && each.link.isSteady) continue;
      const wasOpen = budget.isOpen;
      each.follow(events);
      each.link.endTurn(runs, nowMs);
      each.answerReads();
      if (wasOpen && !budget.isOpen) lastSpender = each;
    }
    if (lastSpender !== undefined && this.links.delete(lastSpender.peer)) this.links.set(lastSpender.peer, lastSpender);
  }

  tick(nowMs: number, extensionMs: number): void {
    for (const { link, sender } of this.links.values()) {
      sender.tick(nowMs, BOUNDS.partAckMs, extensionMs);
      link.tick(nowMs);
    }
    for (const { requests } of this.intakes.values()) requests.tick(nowMs);
  }

  private peerOf(subject: string): string {
    let peer = this.peers.get(subject);
    if (peer !== undefined) return peer;
    if (this.peers.size >= 2 * MAX_PEERS) this.peers.clear();
    this.peers.set(subject, (peer = subject.slice(subject.lastIndexOf('.') + 1)));
    return peer;
  }

  private onRecords(peer: string, payload: Uint8Array): void {
    const { bus, subjects, nodeId } = this.parts;
    const intake = this.from(peer);
    const type = readFrameType(payload);
    if (type === FRAME_TYPES.REPLICATE) return intake.receive(payload, this.parts.nowMs());
    if (type === FRAME_TYPES.REQUESTS) return intake.requests.onAnnounced(payload, this.parts.nowMs());
    if (type === FRAME_TYPES.SYNC)
      return this.parts.syncs.onRequest(payload, (frame) => bus.publish(subjects.replicated(peer, nodeId), frame));
    if (type !== FRAME_TYPES.PART) throw new DecodeError(`frame of type ${type} from a primary`);
    bus.publish(subjects.replicated(peer, nodeId), encodePartAck(payload));
    const whole = intake.assembler.accept(payload);
    if (whole !== undefined) intake.receive(whole, this.parts.nowMs());
  }

  private onAnswer(peer: string, payload: Uint8Array): void {
    const link = this.links.get(peer);
    if (link === undefined) return;
    const type = readFrameType(payload);
    if (type === FRAME_TYPES.SYNCED) return this.parts.syncs.onReply(peer, payload);
    if (type !== FRAME_TYPES.PART_ACK) {
      link.link.receive(payload, this.parts.nowMs());
      if (this.parts.bus.isDrained && !link.sender.isBusy) link.link.onDrained();
      return;
    }
    const { incarnation, messageId, index } = decodePartAck(payload);
    link.sender.onAck(incarnation, messageId, index);
  }

  private from(peer: string): PrimaryIntake {
    const known = this.intakes.get(peer);
    if (known !== undefined) return known;
    if (this.intakes.size >= MAX_PEERS) throw new DecodeError(`more than ${MAX_PEERS} nodes send records`);
    const { bus, rng, subjects, nodeId } = this.parts;
    const subject = subjects.replicated(peer, nodeId);
    const intake = new PrimaryIntake(peer, this.parts.intake, rng.nextU32(), (frame) => bus.publish(subject, frame));
    this.intakes.set(peer, intake);
    return intake;
  }
}
