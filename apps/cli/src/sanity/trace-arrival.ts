/**
 * The sanity check of tracing: it causes spans at every gateway, every primary and the leading coordinator, and looks for
 * them in Jaeger. Spans are recognized by their names, because the names of the services can be configured.
 */
import { randomBytes } from 'node:crypto';
import { fieldsOf, listOf, type RespClient } from '#libs/tools/client';
import { plural } from '../admin/format.js';
import { listAt, missingAfter, MonitoringApi, valueAt } from './monitoring-api.js';

interface ExpectedSpan {
  readonly sender: string;
  readonly traceId: string;
  readonly name: string;
  /** The attribute `hypercache.node`, if the name does not identify the sender. */
  readonly node?: string;
}

export async function checkTraces(gateways: readonly RespClient[], url: URL, limitMs: number): Promise<string> {
  const jaeger = new MonitoringApi('Jaeger', url);
  const requests = await Promise.all(gateways.map(traceRequest));
  const storageNodes = requests[0].nodes;
  const expected = [...requests.map(({ gateway }) => gateway), ...storageNodes, await traceChange(gateways[0])];
  const missing = await missingAfter(limitMs, async () => {
    const traces = new Map<string, readonly unknown[]>();
    for (const { traceId } of expected) if (!traces.has(traceId)) traces.set(traceId, await spansOf(jaeger, traceId));
    return expected
      .filter((each) => !traces.get(each.traceId)?.some((span) => matches(span, each)))
      .map(({ sender }) => sender);
  });
  if (missing.length > 0) {
    throw new Error(
      `${jaeger.name} has no span of ${missing.join(', ')} after ${limitMs / 1000} s. ` +
        'Check the tracing settings of each, and its log for warnings about the collector',
    );
  }
  const senders = `${plural(gateways.length, 'gateway')}, ${plural(storageNodes.length, 'storage node')} and the leading coordinator`;
  return `spans of ${senders} have arrived; see ${jaeger.name}/trace/${expected[0].traceId}`;
}

/** EXPLAIN is always sampled, and DBSIZE goes to every primary. */
async function traceRequest(client: RespClient): Promise<{ gateway: ExpectedSpan; nodes: ExpectedSpan[] }> {
  const { trace_id: traceId, hops } = fieldsOf(await client.run('EXPLAIN', 'DBSIZE'));
  if (typeof traceId !== 'string')
    throw new Error(`tracing is off at ${client.name}: set OTEL_EXPORTER_OTLP_ENDPOINT for every service`);
  const nodes = [...new Set(listOf(hops).map((hop) => String(fieldsOf(hop)['node'])))].sort();
  return {
    gateway: { sender: `the gateway ${client.name}`, traceId, name: 'DBSIZE' },
    nodes: nodes.map((node) => ({ sender: node, traceId, name: 'storage.operation', node })),
  };
}

/** The request names a node that does not exist, so the leader refuses it and nothing changes. */
async function traceChange(client: RespClient): Promise<ExpectedSpan> {
  const [traceId, spanId] = [16, 8].map((bytes) => randomBytes(bytes).toString('hex'));
  await client
    .run('TRACEPARENT', `00-${traceId}-${spanId}-01`, 'CLUSTER', 'DRAIN', `sanity:${spanId}`, 'UNDO')
    .catch((error: Error) => {
      if (!error.message.includes('there is no node')) throw error;
    });
  return { sender: 'the leading coordinator', traceId, name: 'coordinator.change' };
}

async function spansOf(jaeger: MonitoringApi, traceId: string): Promise<readonly unknown[]> {
  return listAt(await jaeger.dataOf(`/api/traces/${traceId}`), 0, 'spans');
}

function matches(span: unknown, { name, node }: ExpectedSpan): boolean {
  return (
    valueAt(span, 'operationName') === name &&
    (node === undefined ||
      listAt(span, 'tags').some((tag) => valueAt(tag, 'key') === 'hypercache.node' && valueAt(tag, 'value') === node))
  );
}
