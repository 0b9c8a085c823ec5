import { CONNECTION_LOST } from '../load/client.js';
import type { Fault } from '../nemesis/fault.js';
import { type FaultEntry, Journal } from '../nemesis/journal.js';
import { Availability, type Request } from './availability.js';
import { demandsOf, figuresOf, figuresText } from './report.js';

const CLEAN = { keys: 1, findings: [], acknowledged: 1, lost: 0, repeated: 0, violatedKeys: 0 };
const due = (dueMs: number, gateway = 'gateway-1', connectedMs = 0): Request => ({
  part: 'operations',
  dueMs,
  gateway,
  connectedMs,
});

/** The fault hits gateway-1 from 10 s to 20 s. */
function withFault(kind: 'kill' | 'pause'): { availability: Availability; journal: Journal; entry: FaultEntry } {
  let nowMs = 10_000;
  const journal = new Journal(() => nowMs);
  const fault: Fault = { kind, targets: ['gateway-1'], delayMs: 0, lastsMs: 5_000 };
  const entry = journal.begin(fault);
  nowMs = 20_000;
  journal.healed(entry);
  return { availability: new Availability(journal, 0), journal, entry };
}

describe('Availability', () => {
  it('counts as prompt only the successes within a second of their due time', () => {
    const { availability } = withFault('pause');
    availability.record(due(0), 5, 'TRYAGAIN later');
    availability.record(due(0), 1_000, undefined);
    availability.record(due(0), 1_001, undefined);
    expect(availability.total).toMatchObject({ requests: 3, succeeded: 2, prompt: 1, longestLatencyMs: 1_001 });
    expect(availability.byPart.get('operations')).toMatchObject({ requests: 3, succeeded: 2, prompt: 1 });
  });

  it('counts failures by their first word, and by the fault that they overlap', () => {
    const { availability, entry } = withFault('pause');
    availability.record(due(1_000), 1_005, 'TRYAGAIN later');
    availability.record(due(9_000), 11_000, 'TIMEOUT no reply');
    availability.record(due(19_000), 21_000, CONNECTION_LOST);
    availability.record(due(21_000), 22_000, 'TIMEOUT other text');
    expect(availability.total.failures).toEqual({ TRYAGAIN: 1, TIMEOUT: 2, [CONNECTION_LOST]: 1 });
    expect(availability.of(entry).failures).toEqual({ TIMEOUT: 1, [CONNECTION_LOST]: 1 });
    expect(availability.of(undefined).failures).toEqual({ TRYAGAIN: 1, TIMEOUT: 1 });
  });

  it('counts apart only the requests whose connection the kill of their gateway ended', () => {
    const { availability } = withFault('kill');
    availability.record(due(9_999), 10_001, CONNECTION_LOST);
    expect(availability.total).toMatchObject({ requests: 0, atKilledGateway: 1 });
    availability.record(due(9_999, 'gateway-2'), 10_001, CONNECTION_LOST);
    availability.record(due(9_999), 10_001, 'TIMEOUT no reply');
    availability.record(due(18_000, 'gateway-1', 17_000), 18_001, CONNECTION_LOST);
    expect(availability.total).toMatchObject({ requests: 3, succeeded: 0, atKilledGateway: 1 });
  });

  it('ends a gap only with a success, or with the end of the load', () => {
    const { availability, entry } = withFault('pause');
    availability.record(due(900), 1_000, undefined);
    availability.record(due(11_000), 12_000, 'TIMEOUT no reply');
    availability.record(due(11_000), 21_000, undefined);
    expect(availability.of(entry).longestGapMs).toBe(20_000);
    availability.endGap(50_000);
    expect([availability.total.longestGapMs, availability.of(undefined).longestGapMs]).toEqual([29_000, 29_000]);
  });
});

describe('the figures', () => {
  it.each([
    [9_999, true],
    [9_998, false],
  ])(
    'compare %i successes and one failure with the aim, and name the fault of the longest pause',
    (successes, isMet) => {
      const { availability, journal } = withFault('pause');
      for (let i = 0; i < successes; i++) availability.record(due(i), i + 1, undefined);
      availability.record(due(10_000), 13_000, 'TIMEOUT no reply');
      const historyReads = { correct: 1, endedByMove: 0, wrong: 0 };
      const figures = figuresOf(
        { seconds: 30, availability, journal, readings: [], historyReads, archive: undefined },
        CLEAN,
      );
      expect(demandsOf(figures)[0]).toMatchObject({ isMet, measured: isMet ? '99.9900 %' : '99.9899 %' });
      expect(figuresText(figures)).toContain('longest latency: 3.00 s (10.00 s to 20.00 s: pause gateway-1');
    },
  );
});
