/** Counts the messages of a simulated network by kind of subject. Sizes are payload bytes, without NATS framing. */
import type { SimNetwork } from '../sim-network.js';

export interface Traffic {
  published: number;
  publishedBytes: number;
  /** A message counts once for each subscriber that receives it. */
  delivered: number;
  deliveredBytes: number;
}

export class TrafficMeter {
  /** The largest payload of each kind since the start. */
  readonly largestBytes = new Map<string, number>();
  private counts = new Map<string, Traffic>();

  constructor(network: SimNetwork) {
    const { onPublished } = network;
    network.onPublished = (from, subject, payload, replyTo) => {
      onPublished?.(from, subject, payload, replyTo);
      const kind = kindOf(subject);
      const traffic = this.trafficOf(kind);
      traffic.published++;
      traffic.publishedBytes += payload.length;
      this.largestBytes.set(kind, Math.max(payload.length, this.largestBytes.get(kind) ?? 0));
    };
    network.onArrival = ({ subject, payload }) => {
      const traffic = this.trafficOf(kindOf(subject));
      traffic.delivered++;
      traffic.deliveredBytes += payload.length;
    };
  }

  /** Returns the traffic since the last call, by kind. */
  take(): ReadonlyMap<string, Traffic> {
    const { counts } = this;
    this.counts = new Map();
    return counts;
  }

  private trafficOf(kind: string): Traffic {
    const traffic = this.counts.get(kind) ?? noTraffic();
    this.counts.set(kind, traffic);
    return traffic;
  }
}

export function totalOf(kinds: ReadonlyMap<string, Traffic>): Traffic {
  const total = noTraffic();
  for (const traffic of kinds.values()) {
    total.published += traffic.published;
    total.publishedBytes += traffic.publishedBytes;
    total.delivered += traffic.delivered;
    total.deliveredBytes += traffic.deliveredBytes;
  }
  return total;
}

const noTraffic = (): Traffic => ({ published: 0, publishedBytes: 0, delivered: 0, deliveredBytes: 0 });

/** Returns the subject without the cluster prefix and without node ids. */
function kindOf(subject: string): string {
  if (subject.startsWith('_INBOX.')) return '_INBOX';
  const tokens = subject.split('.').slice(3);
  return tokens[0] === 'ctl' ? tokens.join('.') : tokens[0];
}
