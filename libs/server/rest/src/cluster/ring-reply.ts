/** The REST form of the report on how evenly partitions are distributed. */
import type { RingReport } from '#libs/control/ring';
import type { RingReply } from './cluster-schemas.js';

export function ringReply(report: RingReport, donePercent: number | undefined): RingReply {
  const { tableVersion, partitions, copies, unowned, movesActive, movesPending } = report;
  return {
    table_version: tableVersion,
    partitions,
    copies,
    unowned,
    load_factor: report.loadFactor,
    standard_deviation: report.standardDeviation,
    max_deviation: report.maxDeviation,
    primary_load_factor: report.primaryLoadFactor,
    max_primary_deviation: report.maxPrimaryDeviation,
    moves: {
      active: movesActive,
      pending: movesPending,
      ...(donePercent !== undefined && { done_percent: donePercent }),
    },
    nodes: report.nodes.map(({ movesPending, primaryDeviation, ...node }) => {
      return { ...node, primary_deviation: primaryDeviation, moves_pending: movesPending };
    }),
  };
}
