/** Draws the partitions clockwise from the top: primaries in the outer band, and the other replicas in the inner ones. */
import type { ReactNode } from 'react';
import type { ClusterNode, Partition } from '../../api/replies.js';
import { counted } from '../../data/format.js';

/** Red is left out, because it marks failures. */
const PALETTE = ['#3b7ddd', '#2aa889', '#e0a020', '#9668d8', '#4fb8dd', '#8aa832', '#d878b8', '#9c7a54'];
const FAILED = 'var(--bad)';
const UNKNOWN = 'var(--muted)';
const PRIMARY_BAND = [74, 92] as const;
const MOVE_BAND = [94, 100] as const;
/** The radial width that all replica bands share. */
const REPLICAS_WIDTH = 20;

export type NodeColors = ReadonlyMap<string, string>;

export function nodeColors(nodes: readonly ClusterNode[]): NodeColors {
  const storing = nodes.filter(({ role }) => role !== 'gateway' && role !== 'coordinator');
  const sorted = storing.toSorted((a, b) => a.id.localeCompare(b.id, 'en', { numeric: true }));
  return new Map(
    sorted.map(({ id, state }, index) => [id, state === 'down' ? FAILED : PALETTE[index % PALETTE.length]]),
  );
}

interface RingProps {
  readonly partitions: readonly Partition[];
  readonly colors: NodeColors;
}

export function Ring({ partitions, colors }: RingProps): ReactNode {
  const moving = partitions.filter(({ moving_to: target }) => target !== null).length;
  const total = counted(partitions.length, 'partition');
  return (
    <figure className="ring">
      <svg viewBox="-100 -100 200 200" role="img" aria-label={`${total}, ${moving} moving`}>
        {[...shapesOf(partitions, colors)].map(([color, path]) => (
          <path key={color} d={path} style={{ fill: color }} />
        ))}
        <text y={2} className="large">
          {partitions.length}
        </text>
        <text y={16}>partitions</text>
        {moving > 0 && <text y={28}>{moving} moving</text>}
      </svg>
      <figcaption className="muted">
        Outer band: primaries. Inner bands: replicas. Red: down. Outer marks: moving.
      </figcaption>
    </figure>
  );
}

/** Returns one SVG path per colour, so the number of elements does not grow with the partitions. */
function shapesOf(partitions: readonly Partition[], colors: NodeColors): Map<string, string> {
  const shapes = new Map<string, string>();
  const bands = Math.max(2, ...partitions.map(({ owners }) => owners.length - 1));
  const width = REPLICAS_WIDTH / bands;
  for (const { partition, primary, owners, moving_to: target } of partitions) {
    const add = (color: string, [inner, outer]: readonly [number, number]): void => {
      shapes.set(color, (shapes.get(color) ?? '') + sector(partition, partitions.length, inner, outer));
    };
    add(primary === null ? FAILED : (colors.get(primary) ?? UNKNOWN), PRIMARY_BAND);
    const replicas = owners.filter((owner) => owner !== (primary ?? owners[0]));
    replicas.forEach((owner, index) => {
      const outer = PRIMARY_BAND[0] - 2 - index * width;
      add(colors.get(owner) ?? UNKNOWN, [outer - width * 0.75, outer]);
    });
    if (target !== null) add('var(--text)', MOVE_BAND);
  }
  return shapes;
}

function sector(index: number, count: number, inner: number, outer: number): string {
  const point = (radius: number, part: number): string => {
    const angle = (2 * Math.PI * (index + part)) / count;
    return `${(radius * Math.sin(angle)).toFixed(2)} ${(-radius * Math.cos(angle)).toFixed(2)}`;
  };
  // Each edge has two arcs, because one arc cannot span the whole circle of a single partition.
  const arc = (radius: number, sweep: number, part: number): string =>
    `A${radius} ${radius} 0 0 ${sweep} ${point(radius, part)}`;
  return `M${point(outer, 0)}${arc(outer, 1, 0.5)}${arc(outer, 1, 1)}L${point(inner, 1)}${arc(inner, 0, 0.5)}${arc(inner, 0, 0)}Z`;
}
