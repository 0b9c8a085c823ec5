/** The timeline of cluster events, newest first. */
import { type ReactNode } from 'react';
import type { ClusterEvent } from '../api/replies.js';
import { usePolled } from '../api/use-resource.js';
import { formatTime } from '../data/format.js';
import { Loaded } from '../parts/feedback.js';
import { Card, Table } from '../parts/layout.js';
import { Options } from '../parts/options.js';
import { setParameters, useRoute } from '../route.js';

const MAX_EVENTS = 200;
const TYPES = ['cluster', 'node', 'partition', 'store', 'setting', 'user', 'script', 'audit'];
const ALL = TYPES.join(',');
/** One failover causes an event for each partition, which would hide all others. */
const WITHOUT_PARTITIONS = TYPES.filter((type) => type !== 'partition').join(',');
const TONES: Readonly<Record<string, string>> = {
  NodeDown: 'bad',
  NodeSuspected: 'warning',
  NodeDraining: 'warning',
  MoveAborted: 'warning',
  StoreDropped: 'warning',
  NodeJoined: 'good',
  NodeUp: 'good',
};

export function EventsPage(): ReactNode {
  const type = useRoute().parameters.get('type') ?? WITHOUT_PARTITIONS;
  const events = usePolled<{ events: ClusterEvent[] }>('cluster/events', { type, limit: MAX_EVENTS });
  const filter = (
    <select aria-label="Event type" value={type} onChange={(event) => setParameters({ type: event.target.value })}>
      <option value={WITHOUT_PARTITIONS}>All except partitions</option>
      <option value={ALL}>All</option>
      <Options values={TYPES} selected={[WITHOUT_PARTITIONS, ALL].includes(type) ? undefined : type} />
    </select>
  );
  return (
    <Card title="Latest events" aside={filter}>
      <Loaded resource={events}>
        {(data) => (
          <Table columns={['Time', 'Event', 'Details']} empty="There are no events of this type.">
            {data.events.toReversed().map(({ index, time, name, fields }) => (
              <tr key={`${index} ${name}`}>
                <td className="nowrap">{formatTime(time)}</td>
                <td>
                  <span className={`badge ${TONES[name] ?? 'plain'}`}>{name}</span>
                </td>
                <td className="wide">
                  {Object.entries(fields)
                    .filter(([, value]) => value !== '')
                    .map(([field, value]) => (
                      <span key={field} className="pair">
                        <span className="muted">
                          {name === 'CommandAudited' && field === 'count' ? 'times run' : field}
                        </span>{' '}
                        {value}{' '}
                      </span>
                    ))}
                </td>
              </tr>
            ))}
          </Table>
        )}
      </Loaded>
    </Card>
  );
}
