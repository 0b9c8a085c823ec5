/** The subscriptions of this process, for messages that arrive on a direct connection. */
import { type BusMessage, matchesTokens } from '#libs/foundation/ports';

/** Maximum subjects whose matching subscriptions are cached. */
const MAX_CACHED_SUBJECTS = 4096;

interface LocalSubscription {
  readonly tokens: readonly string[];
  readonly queue: string | undefined;
  readonly handler: (message: BusMessage) => void;
  isActive: boolean;
}

export class LocalSubscriptions {
  private readonly all = new Set<LocalSubscription>();
  private readonly bySubject = new Map<string, readonly LocalSubscription[]>();

  constructor(private readonly onError: (subject: string, error: unknown) => void) {}

  /** Returns a function that removes the subscription. */
  add(pattern: string, handler: (message: BusMessage) => void, queue: string | undefined): () => void {
    const subscription = { tokens: pattern.split('.'), queue, handler, isActive: true };
    this.all.add(subscription);
    this.bySubject.clear();
    return () => {
      subscription.isActive = false;
      this.all.delete(subscription);
      this.bySubject.clear();
    };
  }

  /** Returns false if no subscription matches. */
  deliver(message: BusMessage): boolean {
    const matching = this.bySubject.get(message.subject) ?? this.match(message.subject);
    for (const { isActive, handler } of matching) {
      try {
        if (isActive) handler(message);
      } catch (error) {
        this.onError(message.subject, error);
      }
    }
    return matching.length > 0;
  }

  /** The first member of a queue group gets all of the group's messages. */
  private match(subject: string): readonly LocalSubscription[] {
    const tokens = subject.split('.');
    const matching = [...this.all]
      .filter((each) => matchesTokens(each.tokens, tokens))
      .filter(({ queue }, index, list) => queue === undefined || list.findIndex((o) => o.queue === queue) === index);
    if (this.bySubject.size >= MAX_CACHED_SUBJECTS) this.bySubject.clear();
    this.bySubject.set(subject, matching);
    return matching;
  }
}
