import { MessageLine } from './message-line.js';

const line = new MessageLine();

function read(text: string | Buffer, ignoresLastToken = false) {
  const bytes = Buffer.concat([Buffer.from('PING \r\n'), Buffer.from(text), Buffer.from('\r\n1 2 3')]);
  return line.read(bytes, 7, bytes.length - 5)
    ? [line.subject, line.subscriptionId, line.reply(ignoresLastToken)]
    : undefined;
}

it('reads the subject, the id and the reply subject, also of more subjects than it keeps', () => {
  for (let i = 0; i < 3_000; i++) {
    const [subject, reply] = [`a.${i % 1_000}`, i % 3 === 0 ? '' : `é.${i % 7}`];
    expect(read(`MSG ${subject} ${i + 1} ${reply}${reply && ' '}12`)).toEqual([subject, i + 1, reply]);
  }
  expect(read('MSG a 7  0')).toEqual(['a', 7, '']);
});

it('may repeat only the last token of an earlier reply subject, and only if asked to', () => {
  const replies = ['r.a.1', 'r.a.2', 'r.a.b.3', 'r.a.', 'r.ab.4', 'r.a', 'r', 'x.a.5', 'é.1', 'é.2'];
  const stemOf = (reply) => reply.slice(0, reply.lastIndexOf('.') + 1 || undefined);
  for (const before of replies)
    for (const reply of replies) {
      read(`MSG a 1 ${before} 0`, true);
      expect(stemOf(read(`MSG a 1 ${reply} 0`, true)[2])).toBe(stemOf(reply));
      expect(read(`MSG a 1 ${reply} 0`)[2]).toBe(reply);
    }
  expect([1, 2].map((frame) => read(`MSG a 1 q.${frame} 0`, true)[2])).toEqual(['q.1', 'q.1']);
});

it.each(['PING', 'INFO {}', 'HMSG a 1 2 3', 'msg a 1 2', 'MSG\ta 1 2', 'MSG a  1 2', 'MSG a x 2', 'MSG a 1', 'MSG '])(
  'leaves %j to the client library',
  (text) => expect(read(text)).toBeUndefined(),
);
