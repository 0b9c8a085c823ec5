import { decodeBusyReport } from '#libs/control/cluster';
import { subjectsOf } from '#libs/protocol/wire';
import { ManualNetwork, ManualTime } from '#libs/testing/test-ports';
import { BusyReporter, requestKill, SharedWork } from './index.js';

const subjects = subjectsOf('t');
const INCARNATION = 2 ** 40 + 5;

function start({ isEnabled = true } = {}) {
  const time = new ManualTime();
  const network = new ManualNetwork(time);
  const [bus, other] = [network.bus(), network.bus()];
  const work = new SharedWork();
  const options = { cluster: 't', nodeId: 's1', heartbeatMs: 500, maxBusyMs: 3_000 };
  new BusyReporter({ bus, clock: time, timers: time }, options, work).start();
  if (isEnabled) work.enableReports(INCARNATION);
  const reports = [];
  other.subscribe(subjects.busy, ({ payload }) => reports.push(decodeBusyReport(payload)));
  const run = (ms, onStep = () => undefined) => {
    for (let passed = 0; passed < ms; passed += 50) {
      onStep();
      time.advance(50);
      network.settle();
    }
    return reports.splice(0);
  };
  const kill = (kind) => {
    let isKilled;
    requestKill(other, subjects, kind, (outcome) => (isKilled = outcome));
    network.settle();
    if (isKilled === undefined) run(600);
    return isKilled;
  };
  return { work, run, kill, sendKill: (bytes) => other.request(subjects.killScript, bytes, 100, () => undefined) };
}

describe('the busy reporter', () => {
  it('reports declared work that blocks the event loop, with its command, until the limit', () => {
    const { work, run } = start();
    work.begin('command');
    work.setCommand(77);
    work.begin('records');
    work.end();
    const reports = run(5_000);
    expect(reports[0]).toEqual({ nodeId: 's1', incarnation: INCARNATION, busyMs: 200, work: 'command', commandId: 77 });
    expect(reports.at(-1).busyMs).toBe(3_000);
  });

  it('reports neither a running event loop, nor an undeclared stall, nor anything before it is enabled', () => {
    const { work, run } = start();
    work.begin('command');
    expect(run(1_000, () => work.onTick())).toEqual([]);
    work.end();
    expect(run(1_000)).toEqual([]);
    const early = start({ isEnabled: false });
    early.work.begin('command');
    expect(early.run(1_000)).toEqual([]);
  });

  it('reports long work of a quiet host within half a second, and none of its short work', () => {
    const { work, run } = start();
    work.onTick(true);
    work.begin('records');
    const shortWork = () => [work.end(), work.begin('records')];
    expect(run(2_000, shortWork)).toEqual([]);
    work.end();
    run(400);
    work.begin('command');
    expect(run(500).at(0)).toMatchObject({ work: 'command' });
  });

  it('names the script and its user, and cuts both to fit a report', () => {
    const { work, run } = start();
    work.beginScript('function', 'f'.repeat(256), 'ÿ'.repeat(128));
    expect(run(500).at(-1).script).toBe(`${'f'.repeat(64)} ${'ÿ'.repeat(64)}`);
    work.beginScript('function', 'spin', 'ann');
    expect(run(200).at(-1).script).toBe('spin ann');
  });

  it('stops only a reported script of the requested kind, and not the next one', () => {
    const { work, run, kill, sendKill } = start();
    work.begin('command');
    run(500);
    expect(kill('script')).toBe(false);
    work.beginScript('function');
    expect(run(200).at(-1).work).toBe('function');
    sendKill(Uint8Array.of(0xff, 0xff));
    expect([kill('script'), work.isKillRequested]).toEqual([false, false]);
    expect([kill('function'), work.isKillRequested]).toEqual([true, true]);
    work.endScript();
    work.beginScript('function');
    expect([kill('function'), work.isKillRequested]).toEqual([false, false]);
  });
});
