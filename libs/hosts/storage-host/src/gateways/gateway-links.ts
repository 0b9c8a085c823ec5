import { BOUNDS } from '#libs/foundation/kernel';
import type { Bus, Rng } from '#libs/foundation/ports';
import { numberReplies } from '#libs/protocol/wire';
import { GatewayLink } from './gateway-link.js';
import { ReplyFrames } from './reply-frames.js';

/** The most gateways that this node tracks. Above it, the least recently seen one is dropped. */
const MAX_LINKS = 1024;

/**
 * Finds the link of a message by its reply subject: `<prefix>.re.<gateway>.<node>.<frame>`. All tokens but the last
 * identify the link.
 */
export class GatewayLinks {
  /** The total size of the messages to gateways. */
  sentBytes = 0;
  private readonly links = new Map<string, GatewayLink>();
  private lastSubject = '';
  private lastName = '';
  private lastLink: GatewayLink | undefined;
  /** Shared by all links. */
  readonly frames: ReplyFrames;

  constructor(
    bus: Bus,
    private readonly rng: Rng,
    private readonly maxFrameBytes: number,
    private readonly operationsSubject: string,
  ) {
    this.frames = new ReplyFrames(bus);
  }

  of(replyTo: string, nowMs: number): GatewayLink {
    const name = replyTo === this.lastSubject ? this.lastName : replyTo.slice(0, replyTo.lastIndexOf('.'));
    this.lastSubject = replyTo;
    // Comparing a new string is faster than hashing it.
    if (name !== this.lastName || this.lastLink === undefined) {
      this.lastLink = this.links.get(name) ?? this.open(name);
      this.lastName = name;
    }
    this.lastLink.lastSeenMs = nowMs;
    return this.lastLink;
  }

  all(): Iterable<GatewayLink> {
    return this.links.values();
  }

  get size(): number {
    return this.links.size;
  }

  /** Whether the frames that are queued for one gateway take as much memory as a huge reply. */
  get isSendingHugeReply(): boolean {
    return [...this.links.values()].some(({ sender }) => sender.queuedBytes > BOUNDS.hugeReplyBytes);
  }

  private open(name: string): GatewayLink {
    if (this.links.size >= MAX_LINKS) this.forgetOldest();
    const subject = `${name}.r`;
    const options = { replyTo: this.operationsSubject, isFlowControlled: true };
    const link: GatewayLink = new GatewayLink(subject, this.rng.nextU32(), this.maxFrameBytes, (message, frame) => {
      if (message === frame) link.repliesNumber = numberReplies(message, link.repliesNumber);
      this.sentBytes += message.length;
      return this.frames.publish(subject, message, frame, options);
    });
    this.links.set(name, link);
    return link;
  }

  private forgetOldest(): void {
    let oldestName = '';
    let oldestMs = Infinity;
    for (const [name, link] of this.links) {
      if (link.lastSeenMs >= oldestMs) continue;
      oldestMs = link.lastSeenMs;
      oldestName = name;
    }
    this.links.delete(oldestName);
  }
}
