import { Writable } from 'node:stream';
import { zstdCodec } from '#libs/adapters/runtime-node';
import { ALL_COMMANDS, CommandTable } from '#libs/commands';
import { encodeBusyReport, encodeDiskReport, encodeChangeRequest, encodeKillRequest } from '#libs/control/cluster';
import { encodeMessage } from '#libs/control/raft';
import { EventBatch } from '#libs/data/events';
import { encodeOwnership } from '#libs/durability/ownership';
import { encodeAcknowledgement } from '#libs/durability/replication';
import { ByteWriter, utf8Bytes } from '#libs/foundation/kernel';
import { encodeCommand } from '#libs/protocol/resp';
import * as wire from '#libs/protocol/wire';
import fc from 'fast-check';
import { Printer } from '../printer.js';
import { FrameWatch, MAX_LINES_PER_SECOND } from './frame-watch.js';
import { MAX_DETAIL_LINES, MessageDecoder } from './message-decoder.js';

const COMMANDS = new CommandTable(ALL_COMMANDS);

function collector() {
  const lines: string[] = [];
  const stream = new Writable({ write: (chunk, _, done) => done(void lines.push(String(chunk).trimEnd())) });
  return { lines, printer: new Printer(stream, false) };
}

function printed(payload: Uint8Array, { subject = 's', showsValues = false } = {}) {
  const { lines, printer } = collector();
  const decoder = new MessageDecoder({ showsValues, storeNames: new Map([[1, 'web']]) });
  for (const line of decoder.lines(subject, payload, 'T')) printer.print(line);
  return lines;
}

function frameOf(type: number, write: (writer: ByteWriter) => void) {
  const writer = new ByteWriter();
  writer.bytes(new Uint8Array(wire.FRAME_HEADER_BYTES));
  write(writer);
  wire.writeFrameHeader(writer.buffer, type, writer.length);
  return writer.toBytes();
}

function operationsFrame(...commands: (string | Uint8Array)[][]) {
  return frameOf(wire.FRAME_TYPES.OPERATIONS, (writer) => {
    for (const field of [1, 7, 3, commands.length]) writer.u32(field);
    for (const words of commands) {
      const buffer = encodeCommand(words);
      const commandId = COMMANDS.byName(String(words[0]))?.id ?? 4_000;
      const fields = { ...wire.noFields(), commandId, storeId: 1, buffer, length: buffer.length };
      wire.appendOperation(writer, fields, 9, 5, 2, 0, 1_000);
    }
  });
}

function repliesFrame(...replies: string[]) {
  return frameOf(wire.FRAME_TYPES.REPLIES, (writer) => {
    for (const field of [1, 3, replies.length]) writer.u32(field);
    for (const reply of replies) {
      writer.u32(wire.REPLY_HEADER_BYTES + reply.length);
      writer.u32(9);
      writer.u8(0);
      writer.bytes(utf8Bytes(reply));
    }
  });
}

function records() {
  const batch = new EventBatch();
  batch.entryRemoved(1, 5, 11, 'expired', 0, utf8Bytes('k'), 0, 1);
  batch.begin(200, 3, 2, 5, 12);
  batch.writer.bytes(utf8Bytes('secret'));
  batch.end();
  return batch.writer.toBytes();
}

const replicateFrame = frameOf(wire.FRAME_TYPES.REPLICATE, (writer) => {
  writer.bytes(Uint8Array.of(1, 1));
  for (const field of [1, 1, 1]) writer.u32(field);
  for (const field of [4, 0, 0]) writer.u53(field);
  writer.u32(records().length);
  writer.bytes(records());
});
const moveFrame = frameOf(wire.FRAME_TYPES.MOVE, (writer) => {
  writer.bytes(Uint8Array.of(wire.MOVE_KINDS.records, 5, ...new Uint8Array(13)));
  writer.bytes(records());
});
const publicationsFrame = frameOf(wire.FRAME_TYPES.PUBLICATIONS, (writer) => {
  writer.u53(1);
  for (const length of [4, 6]) writer.u32(length);
  writer.bytes(utf8Bytes('newssecret'));
});
const WITH_VALUES: [string, Uint8Array][] = [
  ['op.n', operationsFrame(['MSET', 'a', 'secret', 'b', 'secret'])],
  ['op.n', operationsFrame(['FUTURE', 'secret'])],
  ['re.g.n.r', repliesFrame('$6\r\nsecret\r\n')],
  ['re.g.n.r', repliesFrame("-ERR unknown option 'secret'\r\n")],
  ['rep.a.b', replicateFrame],
  ['mv.n', moveFrame],
  ['ps.all', publicationsFrame],
  ['changes.web.5', utf8Bytes('{"value":"secret"}')],
];

describe('decoding bus messages', () => {
  it('prints an operation with its route and keys', () => {
    expect(printed(operationsFrame(['MSET', 'a', '12', Uint8Array.of(255), '3']), { subject: 'op.n' })).toEqual([
      'OPERATIONS time=T subject=op.n bytes=97 sequence=7 tableVersion=3 count=1',
      '  operation id=9 store=web db=0 partition=5 epoch=2 command=["MSET","a","<2 bytes>","0xff","<1 bytes>"]',
    ]);
  });

  it('prints the code of a status or an error reply', () => {
    const codes = printed(repliesFrame('+OK\r\n', '-OOM no memory\r\n', ':42\r\n')).map(
      (line) => line.split('reply=')[1],
    );
    expect(codes).toEqual([undefined, '+OK', '-OOM', undefined]);
  });

  it.each([replicateFrame, moveFrame])('prints event records, and unknown kinds generically (%#)', (frame) => {
    expect(printed(frame).slice(1)).toEqual([
      '  event kind=entryRemoved store=web partition=5 epoch=0 sequence=11 db=0 key=k cause=expired',
      '  event kind=200 store=2 partition=5 epoch=0 sequence=12 detail=3 bodyBytes=6',
    ]);
  });

  it.each(WITH_VALUES)('prints the values on %s only on request', (subject, payload) => {
    expect(printed(payload, { subject }).join()).not.toMatch(/secret|malformed/);
    expect(printed(payload, { subject, showsValues: true }).join()).toContain('secret');
  });

  it('never prints password hashes', () => {
    const hash = 'ab'.repeat(32);
    const initial = { name: 'ann', isEnabled: true, isOpen: false, passwordHashes: [hash] };
    const request = { clusterId: 'c', requestId: 'r', changes: [{ type: 'ChangeUser', initial, edits: [`#${hash}`] }] };
    const payload = encodeChangeRequest(request as never);
    const text = printed(payload, { subject: 'ctl.change', showsValues: true }).join();
    expect(text).toContain('"name":"ann"');
    expect(text).not.toContain(hash);
    expect(printed(payload, { subject: 'in.x', showsValues: true })).toEqual([
      `message time=T subject=in.x bytes=${payload.length}`,
    ]);
  });

  it('escapes line breaks and terminal controls in keys', () => {
    expect(printed(operationsFrame(['GET', 'a\n\u001b[2J\u009b']))[1]).toContain(String.raw`"a\n\u001b[2J\u009b"`);
  });

  it('decodes Raft, ownership and acknowledgements', () => {
    const entries = [{ index: 5, term: 2, type: 1, version: 99, data: utf8Bytes('secret') }];
    const append = { type: 'append', from: 1, to: 2, term: 2, prevIndex: 4, prevTerm: 2, commit: 4, entries };
    expect(printed(encodeMessage('c', append as never))).toEqual([
      expect.stringMatching(/^APPEND .* from=1 to=2 message="append t2 4@2/),
      expect.stringMatching(/^ {2}entry index=5 term=2 kind=unknown version=99 bytes=6 problem=/),
    ]);
    const seal = encodeOwnership({ type: 'seal', from: 'n', records: [{ partition: 8, epoch: 3 }] });
    expect(printed(seal)).toEqual([expect.stringMatching(/^SEAL .* from=n count=1$/), '  group group=8 epoch=3']);
    const link = { incarnation: 1, generation: 1, session: 1, isResendWanted: false, isPressed: false };
    const acknowledgement = encodeAcknowledgement(new ByteWriter(), { ...link, durable: 3, received: 4, refusals: [] });
    expect(printed(acknowledgement)[0]).toMatch(/kind=acknowledged .*durable=3 received=4/);
  });

  it('looks into a compressed frame if Node has zstd', () => {
    const codec = zstdCodec();
    const compressed = codec?.compress(moveFrame) ?? moveFrame;
    const [head] = printed(wire.encodeCompressed({ codec: 1, frameBytes: moveFrame.length, compressed }));
    expect(head).toMatch(codec === undefined ? /^COMPRESSED / : /^MOVE .*via=\["zstd"\] kind=records/);
  });

  it('prints an unknown frame type, and bounds the lines of a message', () => {
    expect(printed(frameOf(0x7f, (writer) => writer.u8(0)))).toEqual(['127 time=T subject=s bytes=11']);
    const lines = printed(repliesFrame(...Array(MAX_DETAIL_LINES + 5).fill('+OK\r\n')));
    expect(lines.slice(MAX_DETAIL_LINES + 1)).toEqual([`  truncated after=${MAX_DETAIL_LINES}`]);
  });

  it('reports a malformed message instead of throwing', () => {
    expect(printed(moveFrame.subarray(0, 20))[1]).toBe('  malformed problem="frame length does not match"');
    fc.assert(
      fc.property(fc.constantFrom(...WITH_VALUES), fc.nat(), fc.nat(255), ([subject, payload], at, byte) => {
        const changed = payload.with(at % payload.length, byte);
        expect(printed(changed, { subject })[0]).toContain(`subject=${subject}`);
      }),
      { numRuns: 500 },
    );
  });
});

describe('watching a bus', () => {
  function watch(maxMessages: number, { lines, printer } = collector()) {
    const handlers = new Map<string, (message: object) => void>();
    const subscribe = (subject: string, handler: (message: object) => void) => {
      handlers.set(subject, handler);
      return { unsubscribe: () => handlers.delete(subject) };
    };
    const state = { nowMs: 0, isComplete: false };
    const options = { cluster: 'c', subjects: ['op.*'], showsValues: false, maxMessages, nowMs: () => state.nowMs };
    const frames = new FrameWatch({ subscribe } as never, printer, {
      ...options,
      onComplete: () => (state.isComplete = true),
    });
    const send = (count: number) => {
      for (let i = 0; i < count; i++)
        handlers.get('hc.c.v1.op.*')!({ subject: 'hc.c.v1.op.n', payload: new Uint8Array(0) });
    };
    return { lines, frames, state, send, handlers };
  }

  it('stops at the count', () => {
    const { lines, frames, state, send, handlers } = watch(2);
    send(3);
    expect(lines).toEqual(Array(2).fill('message time=1970-01-01T00:00:00.000Z subject=op.n bytes=0'));
    expect(state.isComplete).toBe(true);
    frames.stop();
    expect(handlers.size).toBe(0);
  });

  it('skips and counts the messages above its rate', () => {
    const { lines, state, send } = watch(Infinity);
    send(MAX_LINES_PER_SECOND + 7);
    state.nowMs = 1_000;
    send(1);
    expect(lines.slice(MAX_LINES_PER_SECOND)).toEqual(['skipped messages=7', expect.stringMatching(/^message /)]);
  });

  it('skips messages while its output is not read', () => {
    const output = collector();
    Object.defineProperty(output.printer, 'pendingBytes', { value: 2 ** 30 });
    const { lines, frames, send } = watch(Infinity, output);
    send(3);
    frames.stop();
    expect(lines).toEqual(['skipped messages=3']);
  });
});

it.each([
  ['node.~busy.ping', encodeBusyReport({ nodeId: 's1', incarnation: 7, busyMs: 300, work: 'script', commandId: 0 })],
  ['node.~kill.ping', encodeKillRequest('script')],
])('does not take the message on %s for a ping', (subject, payload) => {
  expect(printed(payload, { subject })).toEqual([expect.stringMatching(/content=.*script/)]);
});

it('decodes the report of a full disk', () => {
  const disk = { freeBytes: 1, capacityBytes: 2 ** 63, isFull: true, isExhausted: false };
  const lines = printed(encodeDiskReport({ nodeId: 's1', disk }), { subject: 'node.~disk.ping' });
  expect(lines).toEqual([expect.stringMatching(/"s1".*"isFull":true/)]);
});
