/**
 * The reply subjects of requests: `hc.<cluster>.v1.in.<role>.<connection>.<kind>.<token>`. The kind is the first token of
 * the request's subject after the version. NATS permissions can therefore let a role read only its own replies, and reply
 * only to the kinds of request that it serves.
 */
import { subjectPrefixOf } from './subjects.js';

/** The kinds whose messages name a link, not an inbox, as their reply subject, and the kind of that subject. */
const LINK_REPLY_KINDS: ReadonlyMap<string, string> = new Map([
  ['op', 're'],
  ['re', 'op'],
  ['mv', 'mv'],
  ['direct', 'direct'],
]);
/** The subjects of any HyperCache cluster, and those that NATS itself serves. */
const RESERVED = /^(?:hc\.[^.]+\.v1\.|\$)/;
const INBOX_KIND_AT = 3;

export class ReplySubjects {
  private readonly prefix: string;

  constructor(cluster: string) {
    this.prefix = `${subjectPrefixOf(cluster)}.`;
  }

  inboxOf(role: string): string {
    return `${this.prefix}in.${role}`;
  }

  /** Returns the kind of one of the cluster's subjects. */
  kindOf(subject: string): string {
    const end = subject.indexOf('.', this.prefix.length);
    return subject.slice(this.prefix.length, end < 0 ? undefined : end);
  }

  /**
   * Returns whether a message on `subject` may name `replyTo`. Without this check, a sender could make a more privileged
   * receiver publish to a subject that the sender is denied. Inboxes outside the cluster's subjects are allowed, because
   * other programs use them.
   */
  isAllowed(subject: string, replyTo: string): boolean {
    if (!replyTo.startsWith(this.prefix)) return !RESERVED.test(replyTo);
    const kind = this.kindOf(subject);
    const replyKind = this.kindOf(replyTo);
    if (replyKind !== 'in') return replyKind === LINK_REPLY_KINDS.get(kind);
    return replyTo.slice(this.prefix.length).split('.')[INBOX_KIND_AT] === kind;
  }
}
