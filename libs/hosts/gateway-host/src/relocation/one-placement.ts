import type { StorageCommand } from '#libs/commands';
import { errorText } from '#libs/foundation/kernel';
import type { OperationRouter } from '../routing/operation-router.js';
import { replyError, type ReplySink } from '../sessions/reply-sink.js';

/** Fails a command for all partitions if the store's prefixes change before its reply. A key may have moved between its parts. */
export function underOnePlacement(sink: ReplySink, router: OperationRouter, command: StorageCommand): ReplySink {
  const { storeId } = router.fields;
  const switches = router.routing?.switchesOf(storeId) ?? 0;
  return {
    onReply: (position, buffer, offset, length) => {
      if ((router.routing?.switchesOf(storeId) ?? 0) <= switches) return sink.onReply(position, buffer, offset, length);
      replyError({ sink, position }, errorText(command.flags.includes('write') ? 'PARTLY_EXECUTED' : 'KEY_MOVING'));
    },
  };
}
