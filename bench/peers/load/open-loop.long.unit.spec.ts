// The sender and the recorder of an open-loop run, on a virtual clock.
import { Histogram } from '../../lib/histogram.js';
import { openLoopRowOf } from '../latency-rows.js';
import { DELETE, GET, templatesOf } from './protocol.js';
import { ReplyRecorder } from './reply-recorder.js';
import { planOf, Schedule } from './schedule.js';
import { sendOnSchedule } from './send-on-schedule.js';

const CONNECTIONS = 3;
const PER_SECOND = 20_000;
const REQUESTS = 2_000;
const REPLIES = { GET: '$1\r\nv\r\n', SET: '+OK\r\n', DEL: ':1\r\n' };
const REQUEST = /^\*\d\r\n\$3\r\n(?:(GET|DEL)\r\n\$16\r\nkey:(\d{12})|(SET)\r\n\$16\r\nkey:(\d{12})\r\n\$1\r\n.)\r\n/;

/** Runs 100 ms of load against a server that replies 0.1 ms after it has read a request. */
function simulate({
  wakeAt = (ms) => ms,
  accepts = () => Infinity,
  reply = (name) => REPLIES[name],
  firstMeasured = 0,
} = {}) {
  const schedule = new Schedule(PER_SECOND, CONNECTIONS);
  const sending = { plan: planOf(REQUESTS, 100), templates: templatesOf('resp', 1), firstMeasured, deadlineMs: 200 };
  const recorder = new ReplyRecorder(schedule, sending, CONNECTIONS);
  const unread = new Array(CONNECTIONS).fill('');
  const received = [];
  let nowMs = 0;
  const report = sendOnSchedule(schedule, sending, {
    nowMs: () => nowMs,
    sleep: (ms) => void (nowMs = wakeAt(nowMs + ms + 1e-9)),
    write(connection, bytes, offset, length) {
      const count = Math.min(length, accepts(nowMs));
      unread[connection] += Buffer.from(bytes.subarray(offset, offset + count)).toString();
      for (let match; (match = REQUEST.exec(unread[connection]));) {
        unread[connection] = unread[connection].slice(match[0].length);
        received.push({ key: Number(match[2] ?? match[4]), atMs: nowMs });
        const text = reply(match[1] ?? match[3]);
        recorder.read(connection, Buffer.from(text), text.length, nowMs + 0.1);
      }
      return count;
    },
  });
  const run = { ...recorder.finish(nowMs), ...report };
  return { run, row: openLoopRowOf('standalone', PER_SECOND, [run]), received, plan: sending.plan };
}

describe('Schedule', () => {
  it.each([1_000, 10_000, 100_000])(
    'gives sender and receiver the same order at %d requests per second',
    (perSecond) => {
      const schedule = new Schedule(perSecond, CONNECTIONS);
      const expected = [0, 1, 2].map((connection) => schedule.firstOn(connection));
      for (let request = 0; request < 500; request++) {
        const connection = schedule.connectionOf(request);
        expect(expected[connection]).toBe(request);
        expected[connection] = schedule.nextAfter(request);
      }
      expect(schedule.dueMs(perSecond)).toBeCloseTo(1_000);
    },
  );
});

describe('planOf', () => {
  it('deletes each key once, and never one that is read or written', () => {
    const { commands, keys, deletedKeys } = planOf(5_000, 100);
    expect(keys.filter((_, i) => commands[i] === DELETE)).toEqual(deletedKeys);
    expect(new Set(deletedKeys).size).toBe(deletedKeys.length);
    expect(Math.min(...deletedKeys)).toBe(100);
    expect(deletedKeys.length / 5_000).toBeCloseTo(0.2, 1);
    expect(commands.filter((command) => command === GET).length / 5_000).toBeCloseTo(0.6, 1);
  });
});

describe('an open-loop run', () => {
  it('sends each request when it is due', () => {
    const { row, received, plan } = simulate();
    expect(received.map(({ key }) => key)).toEqual([...plan.keys]);
    expect(received.every(({ atMs }, i) => Math.abs(atMs - i * 0.05) < 1e-6)).toBe(true);
    expect(row.latency.all).toEqual({ p50Ms: 0.1, p99Ms: 0.1, p999Ms: 0.1 });
    expect(row).toMatchObject({ failed: 0, requestsPerWrite: 1, subjectKeptUp: true, generatorKeptUp: true });
  });

  it('counts a pause of the generator for every request that it delayed', () => {
    const { row, received } = simulate({ wakeAt: (ms) => (ms > 40 && ms < 60 ? 60 : ms) });
    expect(received).toHaveLength(REQUESTS);
    // The slowest 1 % were due in the first millisecond of the pause.
    expect(Math.round(row.latency.all.p99Ms)).toBe(19);
    expect(Math.round(row.lateness.p99Ms)).toBe(19);
    expect(row).toMatchObject({ subjectKeptUp: true, generatorKeptUp: false });
  });

  it('continues partial writes, and blames the server that did not read', () => {
    const { row, received, plan } = simulate({ accepts: () => 35 });
    expect(received.map(({ key }) => key)).toEqual([...plan.keys]);
    expect(row).toMatchObject({ failed: 0, subjectKeptUp: false, generatorKeptUp: true });
  });

  it('gives up at the deadline, and counts the wait of the requests without a reply', () => {
    const { row } = simulate({ accepts: (ms) => (ms < 49.99 ? Infinity : 0) });
    expect(row.failed).toBe(REQUESTS / 2);
    expect(row.latency.all.p99Ms).toBeGreaterThan(145);
    expect(Math.round(row.achievedPerSecond / 100)).toBe(50);
  });

  it('counts error replies as failures', () => {
    const { row, plan } = simulate({ reply: (name) => (name === 'DEL' ? '-BUSY\r\n' : REPLIES[name]) });
    expect(row).toMatchObject({ failed: plan.deletedKeys.length, subjectKeptUp: false });
  });

  it('leaves out the lead-in', () => {
    const { run, row } = simulate({ wakeAt: (ms) => Math.max(ms, 20), firstMeasured: 500 });
    expect(new Histogram(run.lateness).count).toBe(1_500);
    expect(row.latency.all.p999Ms).toBe(0.1);
    expect(row.subjectKeptUp).toBe(true);
  });
});
