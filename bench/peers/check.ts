/** `--check`: compares the throughput ratios of this run with those of a stored result. */
import { formatRatio, left, right } from '../lib/table.js';
import { captioned } from './part.js';
import { ratiosOf, throughputOf, type Ratio, type ThroughputRow } from './ratios.js';
import { labelOf, type Versions } from './subject-names.js';

export interface Measured {
  readonly rows: readonly ThroughputRow[];
  readonly versions: Versions;
}

export interface CheckedRatio {
  readonly stored: Ratio;
  readonly measured: number | undefined;
  readonly outcome: 'ok' | 'REGRESSED' | 'not measured' | 'other peer version';
}

/** Each stored ratio is compared with the ratio to the same peer, which must have the same major and minor version. */
export function checkRatios(baseline: Measured, current: Measured, tolerancePercent: number): readonly CheckedRatio[] {
  // DELETE runs are too short to tell a regression from noise.
  const ratios = ratiosOf(baseline.rows).filter(({ command }) => command !== 'DELETE');
  return ratios.map((stored) => {
    const [own, peer] = [stored.subject, stored.peer].map((subject) => throughputOf(current.rows, subject, stored));
    if (own === undefined || peer === undefined) return { stored, measured: undefined, outcome: 'not measured' };
    if (labelOf(stored.peer, baseline.versions) !== labelOf(stored.peer, current.versions)) {
      return { stored, measured: undefined, outcome: 'other peer version' };
    }
    const measured = own / peer;
    return { stored, measured, outcome: measured >= stored.ratio * (1 - tolerancePercent / 100) ? 'ok' : 'REGRESSED' };
  });
}

/** A check that compared nothing fails. */
export function verdictOf(checked: readonly CheckedRatio[]): { readonly passed: boolean; readonly text: string } {
  const compared = checked.filter(({ measured }) => measured !== undefined).length;
  const regressed = checked.filter(({ outcome }) => outcome === 'REGRESSED').length;
  if (compared === 0) {
    const text = 'FAIL: nothing was compared. Run the subjects and the peer versions of the stored result.';
    return { passed: false, text };
  }
  const counts = `${regressed} of ${compared} ratios regressed, and ${checked.length - compared} were not compared.`;
  return { passed: regressed === 0, text: `${regressed === 0 ? 'PASS' : 'FAIL'}: ${counts}` };
}

export function checkTable(caption: string, checked: readonly CheckedRatio[], versions: Versions): string[] {
  const columns = [left('Subject'), left('Command'), right('Pipeline'), left('Peer'), right('Stored'), right('Now')];
  const rows = checked.map(({ stored, measured, outcome }) => [
    labelOf(stored.subject, versions),
    stored.command,
    String(stored.pipeline),
    labelOf(stored.peer, versions),
    formatRatio(stored.ratio),
    measured === undefined ? '' : formatRatio(measured),
    outcome,
  ]);
  return captioned(caption, [...columns, left('Outcome')], rows);
}
