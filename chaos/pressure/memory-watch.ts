/** Records the highest resident memory of each service during a fault, to find buffers without a bound. */
import { residentBytes } from '../../bench/lib/process-usage.js';
import { formatMebibytes } from '../../bench/lib/table.js';
import type { Scene } from '../nemesis/scene.js';

/** Well above a service's base memory plus its default bounds for stores, replies and operations in flight. */
const MAX_RESIDENT_BYTES = 2 ** 30;
const POLL_MS = 100;

/** Returns the function that ends the watch and reports its result. Only Linux reports resident memory. */
export function watchMemory({ cluster, note, report }: Scene): () => void {
  let peak = { id: '', bytes: 0 };
  const timer = setInterval(() => {
    for (const id of cluster.services) {
      const { pid } = cluster.of(id);
      const bytes = pid === undefined ? 0 : (residentBytes(pid) ?? 0);
      if (bytes > peak.bytes) peak = { id, bytes };
    }
  }, POLL_MS).unref();
  return () => {
    clearInterval(timer);
    if (peak.bytes === 0) return;
    const text = `${peak.id} reached ${formatMebibytes(peak.bytes)} of resident memory`;
    if (peak.bytes > MAX_RESIDENT_BYTES) report(`${text}, more than ${formatMebibytes(MAX_RESIDENT_BYTES)}`);
    else note(text);
  };
}
