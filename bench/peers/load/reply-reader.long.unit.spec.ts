import { DELETE, GET, SET, templatesOf } from './protocol.js';
import { ReplyReader } from './reply-reader.js';

function read(protocol, commands, text, chunkBytes = text.length) {
  const templates = templatesOf(protocol, 3);
  const replies = [];
  const reader = new ReplyReader({
    expected: () => templates[commands[replies.length]],
    onReply: (error) => replies.push(error ?? 'ok'),
  });
  for (let at = 0; at < text.length; at += chunkBytes) {
    const chunk = text.slice(at, at + chunkBytes);
    // The shared read buffer holds stale bytes after the chunk.
    reader.read(Buffer.from(`${chunk}\n-stale`), chunk.length);
  }
  return replies;
}

describe('ReplyReader', () => {
  it.each([
    ['resp', [GET, SET, GET, DELETE], '$3\r\n-\n-\r\n+OK\r\n-BUSY later\r\n:1\r\n', ['ok', 'ok', 'BUSY later', 'ok']],
    [
      'memcached',
      [SET, GET, DELETE],
      'STORED\r\nVALUE key:000000000007 0 3\r\nabc\r\nEND\r\nDELETED\r\n',
      ['ok', 'ok', 'ok'],
    ],
  ])('splits %s replies wherever the chunks end', (protocol, commands, text, expected) => {
    for (let chunkBytes = 1; chunkBytes <= text.length; chunkBytes++) {
      expect(read(protocol, commands, text, chunkBytes)).toEqual(expected);
    }
  });

  it.each([
    ['resp', GET, '$-1\r\n'],
    ['resp', GET, '$30\r\n'],
    ['resp', DELETE, ':0\r\n'],
    ['memcached', GET, 'END\r\n'],
    ['memcached', DELETE, 'NOT_FOUND\r\n'],
    ['memcached', SET, 'SERVER_ERROR out of memory\r\n'],
  ])('rejects the %s reply to command %d: %j', (protocol, command, text) => {
    expect(() => read(protocol, [command], text)).toThrow('unexpected reply');
  });
});
