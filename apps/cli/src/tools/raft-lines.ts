/** Describes the entries of the coordinators' Raft log, on disk and in APPEND frames. */
import type { ClusterEvent, ClusterTable } from '#libs/control/cluster';
import { decodeConfiguration, type Entry, ENTRY_TYPES } from '#libs/control/raft';
import { DecodeError } from '#libs/foundation/kernel';
import { decodeCommand } from '#libs/hosts/coordinator-host';
import { type Line, timeText } from './printer.js';

/** Returns one line per cluster event in the entry. A command that does not decode prints with its problem. */
export function raftEntryLines(entry: Entry): readonly Line[] {
  const { index, term } = entry;
  return contentsOf(entry).map((content) => ({ type: 'entry', fields: { index, term, ...content }, isDetail: true }));
}

function contentsOf({ type, version, data }: Entry): readonly object[] {
  if (type === ENTRY_TYPES.EMPTY) return [{ kind: 'empty' }];
  try {
    if (type === ENTRY_TYPES.CONFIGURATION) return [{ kind: 'configuration', ...decodeConfiguration(data) }];
    const command = decodeCommand(data, version);
    if (command.type === 'enrol') return [{ kind: 'enrol', nodeId: command.nodeId, raftId: command.raftId }];
    const { atMs, events } = command.batch;
    return events.length === 0 ? [{ kind: 'empty' }] : events.map((event) => eventFields(event, timeText(atMs)));
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return [{ kind: 'unknown', version, bytes: data.length, problem: error.message }];
  }
}

function eventFields(event: ClusterEvent, time: string): object {
  if (event.type === 'ClusterFormed') {
    const { type, clusterId, owners, nodes, stores } = event;
    const names = { nodes: nodes.map(({ nodeId }) => nodeId), stores: stores.map(({ name }) => name) };
    return { kind: type, time, clusterId, partitions: owners.length, ...names };
  }
  const { type, ...fields } = event;
  // The event's term would hide the entry's.
  return 'term' in fields
    ? { kind: type, time, nodeId: fields.nodeId, leaderTerm: fields.term }
    : { kind: type, time, ...fields };
}

/** Summarizes a table without its partitions and users. */
export function tableFields({
  clusterId,
  tableVersion,
  featureLevel,
  partitions,
  nodes,
  stores,
}: ClusterTable): object {
  return {
    clusterId,
    tableVersion,
    featureLevel,
    partitions: partitions.length,
    nodes: nodes.map(({ nodeId, status }) => `${nodeId}:${status}`),
    stores: stores.map(({ name }) => name),
  };
}
