import type { Request } from '#libs/commands';
import { channelPrefixLength, ReplyWriter, type RespVersion, withoutChannelPrefix } from '#libs/protocol/resp';

/** The location of a published message and its channel in a buffer. */
export interface Publication {
  readonly buffer: Uint8Array;
  readonly channelOffset: number;
  readonly channelLength: number;
  readonly messageOffset: number;
  readonly messageLength: number;
}

/** Returns the channel and the message of a PUBLISH or SPUBLISH command. */
export function publicationOf({ buffer, offsets, lengths }: Request): Publication {
  return {
    buffer,
    channelOffset: offsets[1],
    channelLength: lengths[1],
    messageOffset: offsets[2],
    messageLength: lengths[2],
  };
}

const NO_PUBLICATION: Publication = {
  buffer: new Uint8Array(0),
  channelOffset: 0,
  channelLength: 0,
  messageOffset: 0,
  messageLength: 0,
};

/** Encodes a message for its subscribers, once for each RESP version that they use. */
export class MessageWriter {
  private readonly writers: Readonly<Record<RespVersion, ReplyWriter>> = { 2: new ReplyWriter(), 3: new ReplyWriter() };
  private publication = NO_PUBLICATION;
  private word = '';
  private pattern: string | undefined;

  /** `pattern` is the pattern that matched the channel. It is undefined for subscribers of the channel itself. */
  begin(publication: Publication, word: string, pattern?: string): void {
    this.publication = publication;
    this.word = word;
    this.pattern = pattern;
    this.writers[2].reset();
    this.writers[3].reset();
  }

  /** Frees the memory of a large message. */
  release(): void {
    this.begin(NO_PUBLICATION, '');
  }

  /** The message's bytes, valid until the next `begin`. */
  encoded(version: RespVersion): ReplyWriter {
    const writer = this.writers[version];
    if (writer.length > 0) return writer;
    const { word, pattern } = this;
    const { buffer, channelOffset, channelLength, messageOffset, messageLength } = this.publication;
    writer.version = version;
    writer.pushHeader(pattern === undefined ? 3 : 4);
    writer.bulkText(word);
    if (pattern !== undefined) writer.bulkText(withoutChannelPrefix(pattern));
    const skipped = channelPrefixLength(buffer, channelOffset, channelLength);
    writer.bulk(buffer, channelOffset + skipped, channelLength - skipped);
    writer.bulk(buffer, messageOffset, messageLength);
    return writer;
  }
}
