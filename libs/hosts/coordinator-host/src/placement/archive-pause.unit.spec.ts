import { ARCHIVE_PATH, archiveReportText } from '#libs/control/cluster';
import { ArchivePause } from './archive-pause.js';

const report = (reportedAtMs: number, asksForPause = true) => [
  {
    path: ARCHIVE_PATH,
    value: archiveReportText({
      destination: '',
      restorableMs: 1,
      intervalMs: 1,
      sinceMs: 1,
      reportedAtMs,
      asksForPause,
    }),
  },
];
const range = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => from + i);

function pausedSeconds(settingsAt: (second: number) => ReturnType<typeof report>): number[] {
  const pause = new ArchivePause({ log: () => undefined });
  return range(0, 240).filter((second) => pause.isOn(settingsAt(second), second * 1_000));
}

describe('the pause of a rebalance for the archive', () => {
  it('ends with the report of the next point', () => {
    expect(pausedSeconds((second) => report(second, second >= 5 && second < 8))).toEqual([5, 6, 7]);
  });

  it('takes at most half of the time', () => {
    expect(pausedSeconds((second) => report(second))).toEqual([...range(1, 61), ...range(121, 181)]);
  });

  it('happens once for an archiver that has died, and not again under the next leader', () => {
    expect(pausedSeconds((second) => (second < 5 ? [] : report(5)))).toEqual(range(5, 65));
    expect(pausedSeconds(() => report(5))).toEqual([]);
  });
});
