import { ReplySubjects } from './reply-subjects.js';
import { subjectsOf } from './subjects.js';

const subjects = subjectsOf('a');
const replies = new ReplySubjects('a');
const inbox = (kind: string): string => `${replies.inboxOf('storage-node')}.connection.${kind}.1`;

describe('reply subjects', () => {
  it.each([
    [subjects.changesOf('s'), inbox('cf')],
    [subjects.tableRequest, inbox('ctl')],
    [subjects.tableRequest, '_INBOX.connection.1'],
    [subjects.operations('s'), subjects.replies('g', 's.1')],
    [subjects.replies('g', 's.r'), subjects.operations('s')],
    [subjects.moves('s'), subjects.moves('t')],
  ])('a message on %s may name %s', (subject, replyTo) => {
    expect(replies.isAllowed(subject, replyTo)).toBe(true);
  });

  it.each([
    [subjects.changesOf('s'), inbox('suf')],
    [subjects.changesOf('s'), subjects.ownership('t')],
    [subjects.changesOf('s'), subjects.changes('default', 1)],
    [subjects.operations('s'), subjects.replicate('t', 's')],
    [subjects.ping('c'), subjects.raft(1)],
    [subjects.ping('c'), subjectsOf('b').table],
    [subjects.ping('s'), '$JS.API.STREAM.DELETE.HC_a_changes'],
  ])('a message on %s may not name %s', (subject, replyTo) => {
    expect(replies.isAllowed(subject, replyTo)).toBe(false);
  });
});
