import type { SimClient } from '../sim-client.js';
import type { ReplyConnection } from './transaction-client.js';

/** A transaction may wait for locks, so the request timeout does not bound its reply. */
export function replyConnectionOf(client: SimClient): ReplyConnection {
  return {
    id: client.id,
    get isOpen() {
      return client.isOpen;
    },
    send: (commands, onReply) =>
      client.send(
        commands.map((words) => ({ words, steps: [], keepsReply: true, isBlocking: true })),
        ({ reply }) => onReply(reply),
      ),
  };
}
