/** Finds the Pub/Sub messages among the commands that a transaction leaves for after its commit. */
import { argumentBytes, argumentIs, type Request, requestOfWords } from '#libs/commands';
import { BOUNDS, concatBytes, latin1Bytes } from '#libs/foundation/kernel';
import { isPrivateChannel, RequestScanner, RESERVED_CHANNEL } from '#libs/protocol/resp';

/** Returns undefined unless the command is a valid PUBLISH or SPUBLISH. */
export function channelKindOf(command: Request): 'channels' | 'shardChannels' | undefined {
  if (command.count !== 3 || command.lengths[1] > BOUNDS.maxChannelBytes) return undefined;
  if (argumentIs(command, 0, 'publish')) return 'channels';
  return argumentIs(command, 0, 'spublish') ? 'shardChannels' : undefined;
}

/** Returns a client's PUBLISH or SPUBLISH with the internal name of its channel, or the error for that channel. */
export function internalMessage(command: Request, channelPrefix = ''): Request | string {
  const { buffer, offsets, lengths } = command;
  const maxBytes = BOUNDS.maxChannelBytes - channelPrefix.length;
  if (lengths[1] > maxBytes) return `ERR channel exceeds ${maxBytes} bytes`;
  if (channelPrefix === '') return isPrivateChannel(buffer, offsets[1], lengths[1]) ? RESERVED_CHANNEL : command;
  const channel = concatBytes([latin1Bytes(channelPrefix), argumentBytes(command, 1)]);
  return requestOfWords([argumentBytes(command, 0), channel, argumentBytes(command, 2)]);
}

/** Divides consecutive commands into the messages before the first one above `maxBytes`, and the rest. The results are views. */
export function splitMessages(
  commands: Uint8Array,
  maxBytes: number,
): { readonly messages: Uint8Array[]; readonly others: Uint8Array[] } {
  const messages: Uint8Array[] = [];
  const others: Uint8Array[] = [];
  const scanner = new RequestScanner();
  let fits = true;
  for (let at = 0, taken = 0; (taken = scanner.scan(commands, at, commands.length)) > 0; at += taken) {
    const isMessage = channelKindOf(scanner) !== undefined;
    fits &&= !isMessage || taken <= maxBytes;
    (isMessage && fits ? messages : others).push(commands.subarray(at, at + taken));
  }
  return { messages, others };
}
