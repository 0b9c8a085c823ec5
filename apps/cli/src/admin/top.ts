/** `hypercache top`: throughput, command times and load, refreshed until it is interrupted. */
import { OUTAGE_LIMIT_MS, poll, type AdminContext } from './admin-context.js';
import { EXIT_CODES } from './failures.js';
import { microsText, percentText, sizeText, stateText, tableLines, type Column } from './format.js';
import { confiningStore } from './gateway-session.js';
import { frameBetween, takeSample, type Frame, type NodeRates } from './top-sample.js';
import { storeFrameBetween, takeStoreSample } from './top-store.js';

export interface TopOptions {
  readonly intervalMs: number;
  readonly maxFrames: number;
}

const NODE_COLUMNS: readonly Column<NodeRates>[] = [
  ['NODE', ({ id }) => id],
  ['STATE', ({ state, busy }) => stateText(state, busy)],
  ['OPS/S', (node) => node.ops_per_second],
  ['CPU', (node) => percentText(node.cpu_ratio)],
  ['CLIENTS', ({ connections }) => connections],
  ['KEYS', ({ keys }) => keys],
  ['MEMORY', (node) => sizeText(node.used_bytes)],
  ['LAG', (node) => (node.replica_lag_ms === null ? null : `${node.replica_lag_ms}ms`)],
];
const COMMAND_COLUMNS: readonly Column<Frame['commands'][number]>[] = [
  ['COMMAND', ({ name }) => name],
  ['OPS/S', (command) => command.ops_per_second],
  ['P50', (command) => microsText(command.p50_us)],
  ['P99', (command) => microsText(command.p99_us)],
];
const KEY_COLUMNS: readonly Column<Frame['hot_keys'][number]>[] = [
  ['OPS/S', (key) => String(key['requests_per_second'])],
  ['STORE', (key) => String(key['store'])],
  ['NODE', (key) => String(key['node'])],
  ['HOT KEY', (key) => String(key['key'])],
];

export async function runTop(context: AdminContext, options: TopOptions): Promise<number> {
  const { gateway } = context;
  const ownStore = await confiningStore(gateway);
  if (ownStore === undefined) await watch(context, options, () => takeSample(gateway), frameBetween);
  else await watch(context, options, () => takeStoreSample(gateway, ownStore), storeFrameBetween);
  return EXIT_CODES.ok;
}

async function watch<Sample>(
  context: AdminContext,
  { intervalMs, maxFrames }: TopOptions,
  take: () => Promise<Sample>,
  frameOf: (before: Sample, after: Sample) => Frame,
): Promise<void> {
  let previous: Sample | undefined;
  let frames = 0;
  // A wrong address or password fails at once. Only later failures are retried.
  let first: Sample | undefined = await take();
  await poll(context, { intervalMs, outageLimitMs: OUTAGE_LIMIT_MS }, async () => {
    const sample = first ?? (await take());
    first = undefined;
    if (previous !== undefined) {
      const frame = frameOf(previous, sample);
      context.output.frame(frame, frameLines(frame));
      frames++;
    }
    previous = sample;
    return frames >= maxFrames;
  });
}

function frameLines(frame: Frame): string[] {
  const latency = `p50 ${microsText(frame.p50_us)}  p99 ${microsText(frame.p99_us)}`;
  const rate = frame.ops_per_second ?? '-';
  const load =
    frame.store === undefined ? `ops/s ${rate}  ${latency}` : `store ${frame.store}  reads and writes/s ${rate}`;
  const memory = `${sizeText(frame.used_bytes)} of ${sizeText(frame.stores_limit_bytes)}`;
  return [
    `${frame.time}  health ${frame.health}`,
    `${load}  hits ${percentText(frame.hit_ratio)}`,
    `keys ${frame.keys ?? '-'}  memory ${memory}  evictions/s ${frame.evictions_per_second ?? '-'}`,
    ...section(NODE_COLUMNS, frame.nodes),
    ...section(COMMAND_COLUMNS, frame.commands),
    ...section(KEY_COLUMNS, frame.hot_keys),
  ];
}

function section<Row>(columns: readonly Column<Row>[], rows: readonly Row[]): string[] {
  return rows.length === 0 ? [] : ['', ...tableLines(columns, rows)];
}
