import { MAX_PAYLOAD_BYTES } from '../sim-bus.js';
import { runScaleCli } from './scale-cli.js';
import { IDLE_MS, runScale } from './scale-run.js';
import { totalOf } from './traffic-meter.js';

const NODES = 100;

it('prints the steps and figures of a small cluster', () => {
  const lines: string[] = [];
  expect(runScaleCli(['--nodes', '8', '--partitions', '8'], (line) => lines.push(line))).toBe(0);
  expect(lines.join('\n')).toMatch(/forget them, until balanced.*Largest table: \d+.*No violation was found\.$/s);
}, 120_000);

it('runs 100 storage nodes through formation, a join, a drain, failures and a change of leader', () => {
  const { findings, steps, idle, largestBytes } = runScale({ seed: 1, storageNodes: NODES, partitions: 256 });
  expect(findings).toEqual([]);
  expect(steps.map(({ name }) => name)).toContain('fail over 5 at once');
  expect(Math.max(...largestBytes.values())).toBeLessThan(MAX_PAYLOAD_BYTES / 64);
  // If each node sent its heartbeats to every other node, it would receive 200 of them per second.
  expect(totalOf(idle).delivered / (IDLE_MS / 1000) / NODES).toBeLessThan(100);
}, 600_000);
