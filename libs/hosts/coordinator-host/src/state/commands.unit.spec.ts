import { commandVersion, decodeCommand, encodeCommand, enrolmentIn } from './commands.js';

/** The kind of the command, the base index 7, the time 5, and a count of one event. */
const HEAD = '01070000000000000005000000000000000100';

describe('a batch of events', () => {
  // Release 0.8.0 wrote these bytes under these versions.
  it.each([
    [
      1,
      '090300027331027332027231',
      { type: 'MoveStarted', partition: 3, source: 's1', target: 's2', replaces: 's1', requestId: 'r1' },
    ],
    [2, '200263310700000000000000', { type: 'LeaderElected', nodeId: 'c1', term: 7 }],
    [3, '2503006c6962027231', { type: 'LibraryDeleted', name: 'lib', requestId: 'r1' }],
    [4, '29080000000900000000000000', { type: 'FactorsRaised', epoch: 8, atMs: 9 }],
    [
      5,
      '2a0300626f620300683a31230300616e6e00',
      { type: 'UserRemoved', name: 'ann', requestId: '', requester: { user: 'bob', address: 'h:1' } },
    ],
    [
      6,
      '2b0700464c5553484442010073f900000000000700000000',
      { type: 'CommandAudited', command: 'FLUSHDB', store: 's', database: 249, error: '', count: 7, requestId: '' },
    ],
  ])('is read in version %i, and written in version 6', (version, hex, event) => {
    const command = { type: 'events', batch: { baseEventIndex: 7, atMs: 5, events: [event] } };
    expect(decodeCommand(Buffer.from(HEAD + hex, 'hex'), version)).toEqual(command);
    expect(commandVersion(command)).toBe(6);
    expect(decodeCommand(encodeCommand(command), 6)).toEqual(command);
  });
});

describe('an enrolment', () => {
  it('has version 1, under which release 0.8.0 finds it in the log', () => {
    const command = { type: 'enrol', nodeId: 'c1', raftId: 11 };
    expect(commandVersion(command)).toBe(1);
    expect(enrolmentIn(encodeCommand(command), 1)).toEqual({ nodeId: 'c1', raftId: 11 });
  });
});
