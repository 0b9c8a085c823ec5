import { type ReactNode, useRef } from 'react';
import { get } from '../../api/client.js';
import { useResource } from '../../api/use-resource.js';
import { formatBytes } from '../../data/format.js';

export const NODE_STATE_ROUTE = 'GET cluster/nodes/{node}/state';
const USAGE_POLL_MS = 5000;

interface NodeState {
  readonly process: { readonly rss_bytes: number; readonly cpu_ms: number };
}

/** Two cells: the resident memory of a node's process, and its share of one core since the previous poll. */
export function NodeUsage({ id }: { readonly id: string }): ReactNode {
  const last = useRef({ cpuMs: NaN, atMs: 0 });
  const load = async () => {
    const { process } = await get<NodeState>(`cluster/nodes/${encodeURIComponent(id)}/state`);
    const now = { cpuMs: process.cpu_ms, atMs: performance.now() };
    const share = (now.cpuMs - last.current.cpuMs) / (now.atMs - last.current.atMs);
    last.current = now;
    return { bytes: process.rss_bytes, share };
  };
  const { data, error } = useResource(id, load, { pollMs: USAGE_POLL_MS });
  const usage = error === undefined ? data : undefined;
  return (
    <>
      <td className="nowrap">{usage ? formatBytes(usage.bytes) : '–'}</td>
      <td className="nowrap">{usage && usage.share >= 0 ? `${Math.round(100 * usage.share)} %` : '–'}</td>
    </>
  );
}
