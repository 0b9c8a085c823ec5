import { decodeEpochReports, type RoutingTable } from '#libs/control/cluster';
import { EpochReporter, type EpochReporterParts } from './epoch-reporter.js';

describe('the report of a served epoch', () => {
  it('waits for its history while those of other partitions keep arriving, and 10 s longer', () => {
    const arriving = new Set([0, 1, 2]);
    const reported = new Set<number>();
    const request = (_: string, bytes: Uint8Array): void => {
      for (const { partition } of decodeEpochReports(bytes).served) reported.add(partition);
    };
    const stores = { entryHistory: { isArriving: (partition: number) => arriving.has(partition), arrivalProgress: 0 } };
    const parts = {
      control: { request },
      subject: 'epochs',
      nodeId: 's1',
      incarnation: 1,
      stores,
      awaitsSyncs: () => false,
    };
    const reporter = new EpochReporter(parts as unknown as EpochReporterParts);
    const partitions = [0, 1, 2].map(() => ({ epoch: 2, outgoing: [0] }));
    reporter.follow({ table: { clusterId: 'x1', partitions }, reachable: [1] } as unknown as RoutingTable);
    for (const partition of arriving) reporter.served(partition, 2, 0);
    const at = (nowMs: number, arrived = -1): number[] => {
      if (arriving.delete(arrived)) stores.entryHistory.arrivalProgress++;
      reporter.tick(nowMs);
      return [...reported];
    };
    expect([at(0), at(8_000, 0), at(16_000, 1), at(25_000), at(26_000)]).toEqual([[], [0], [0, 1], [0, 1], [0, 1, 2]]);
  });
});
