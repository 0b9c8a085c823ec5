import fc from 'fast-check';
import { DecodeError } from '#libs/foundation/kernel';
import { decodeLogReports, encodeLogReports } from '../codec/log-reports-codec.js';
import { decodeRefused, encodeRefused } from '../codec/requests-codec.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { isLaterReport, isRolledBack, type LogReport } from './log-reports.js';

const at = (segment: number, bytes: number) => ({ segment, bytes });
const REPORT: LogReport = { nodeId: 's1', generation: 7, bootId: 1, written: at(3, 900), synced: at(3, 500) };

describe('a data folder', () => {
  it.each([
    ['has everything that was reported', 7, 1, at(3, 900), false],
    ['ends in a later segment', 7, 1, at(4, 0), false],
    ['lacks unsynced data without a reboot', 7, 1, at(3, 899), true],
    ['lacks unsynced data after a reboot', 7, 2, at(3, 500), false],
    ['lacks synced data after a reboot', 7, 2, at(3, 499), true],
    ['has a longer log of an earlier generation', 6, 1, at(50, 0), true],
    ['has a shorter log of a later generation', 8, 1, at(1, 0), false],
  ])('that %s', (_, generation, bootId, end, expected) => {
    expect(isRolledBack({ generation, bootId, end }, REPORT)).toBe(expected);
  });

  it('may lack unsynced data on a system without boot ids', () => {
    expect(isRolledBack({ generation: 7, bootId: 0, end: at(3, 500) }, { ...REPORT, bootId: 0 })).toBe(false);
  });
});

describe('log reports', () => {
  it('are ordered by generation, then by position', () => {
    expect(isLaterReport(REPORT, REPORT)).toBe(false);
    expect(isLaterReport({ ...REPORT, synced: at(3, 900) }, REPORT)).toBe(true);
    expect(isLaterReport({ ...REPORT, generation: 8, written: at(1, 0), synced: at(1, 0) }, REPORT)).toBe(true);
    expect(isLaterReport({ ...REPORT, generation: 6, written: at(9, 0) }, REPORT)).toBe(false);
  });

  it('of the largest cluster fit in one message', () => {
    const most = Number.MAX_SAFE_INTEGER;
    const end = at(most, 2 ** 32 - 1);
    const report = { nodeId: 'n'.repeat(64), generation: most, bootId: most, written: end, synced: end };
    const message = { clusterId: 'c'.repeat(64), reports: Array(CLUSTER_LIMITS.maxNodes).fill(report) };
    expect(decodeLogReports(encodeLogReports(message))).toEqual(message);
  });

  it('decode or fail with a DecodeError, whichever byte is wrong', () => {
    const bytes = encodeLogReports({ clusterId: 'c1', reports: [REPORT] });
    const decodesOrRejects = (index: number, value: number): boolean => {
      try {
        return Array.isArray(decodeLogReports(bytes.with(index, value)).reports);
      } catch (error) {
        return error instanceof DecodeError;
      }
    };
    fc.assert(fc.property(fc.nat(bytes.length - 1), fc.nat(255), decodesOrRejects));
  });

  it.each(['replicated', 'unreplicated'] as const)('lead to a refusal that names the rollback as %s', (rollback) => {
    const refused = { incarnation: 5, reason: 'old', rollback };
    expect(decodeRefused(encodeRefused(refused))).toEqual(refused);
  });
});
