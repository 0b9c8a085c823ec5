import { MessageLine } from './message-line.js';

const line = new MessageLine();

function read(text: string | Buffer) {
  const bytes = Buffer.concat([Buffer.from('PING \r\n'), Buffer.from(text), Buffer.from('\r\n1 2 3')]);
  return line.read(bytes, 7, bytes.length - 5) ? [line.subject, line.subscriptionId, line.reply] : undefined;
}

it('reads the subject, the id and the reply subject, also of more subjects than it keeps', () => {
  for (let i = 0; i < 3_000; i++) {
    const [subject, reply] = [`a.${i % 1_000}`, i % 3 === 0 ? '' : `é.${i % 7}`];
    expect(read(`MSG ${subject} ${i + 1} ${reply}${reply && ' '}12`)).toEqual([subject, i + 1, reply]);
  }
  expect(read('MSG a 7  0')).toEqual(['a', 7, '']);
});

it.each(['PING', 'INFO {}', 'HMSG a 1 2 3', 'msg a 1 2', 'MSG\ta 1 2', 'MSG a  1 2', 'MSG a x 2', 'MSG a 1', 'MSG '])(
  'leaves %j to the client library',
  (text) => expect(read(text)).toBeUndefined(),
);
