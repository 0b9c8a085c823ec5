/** Three storage nodes with logs and three replicas of each partition, whose spans are collected. */
import { storeFromPreset } from '#libs/control/cluster';
import { hexText } from '#libs/foundation/kernel';
import type { CollectedSpan } from '#libs/testing/test-ports';
import { Cluster } from '../whole-stack.support.spec.js';

export function tracedCluster({ isSampling = false, replicas = 3, partitionCount = 8 } = {}) {
  const store = storeFromPreset('general', { name: 'default', memoryLimitBytes: 0 });
  const cluster = new Cluster({
    isKept: true,
    isTraced: true,
    partitionCount,
    stores: [{ ...store, replicas, failover: 'safe' }],
  });
  cluster.addGateway('g1');
  cluster.advance(2_000);
  const { telemetry, network } = cluster;
  const { spans } = telemetry;
  spans.length = 0;
  telemetry.isSampling = isSampling;
  const childrenOf = ({ context }: CollectedSpan): CollectedSpan[] =>
    spans.filter(({ parent }) => parent !== undefined && hexText(parent.spanId) === hexText(context.spanId));
  /** One line per span, indented by its depth. */
  const treeOf = (span: CollectedSpan, indent = ''): string[] => [
    indent + span.name + (span.isEnded ? '' : ' (running)') + (span.error === undefined ? '' : ` (${span.error})`),
    ...childrenOf(span).flatMap((child) => treeOf(child, `${indent}  `)),
  ];
  const named = (name: string): CollectedSpan => {
    const span = spans.find((each) => each.name === name);
    if (span === undefined) throw new Error(`no span ${name} among: ${spans.map((each) => each.name).join(', ')}`);
    return span;
  };
  const routing = () => cluster.gateways.get('g1')!.routing!;
  /** The partition of a key, its primary and its replicas. */
  const placeOf = (key: string) => {
    const partition = routing().partitionOf(0, Buffer.from(key), 0, key.length);
    const primary = routing().nodes[routing().servingOf[partition]].nodeId;
    const owners = routing().table.partitions[partition].owners.map((index) => routing().nodes[index].nodeId);
    return { partition, primary, owners, replicas: owners.filter((owner) => owner !== primary) };
  };
  /** Holds back the records for a replica until `network.release()`. */
  const pause = (replica: string): void => {
    network.rule = ({ subject }) => (subject.includes(`.rep.${replica}.`) ? 'keep' : 'deliver');
  };
  return { cluster, telemetry, network, spans, client: cluster.client(), treeOf, named, placeOf, pause };
}

export const durationOf = ({ startMs, endMs }: CollectedSpan): number => (endMs ?? NaN) - startMs;
