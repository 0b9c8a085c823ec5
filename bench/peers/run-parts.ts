/** Runs the selected parts and prints their reports. The suites peers, resp and smoke differ only in their options. */
import { busyWarning, machineFacts, machineText, type MachineFacts } from '../lib/machine.js';
import type { Resources } from '../lib/resources.js';
import type { Result } from '../lib/result-file.js';
import { progress } from '../lib/suite.js';
import { cost } from './cost.js';
import { findPeers, type FoundPeers } from './find-peers.js';
import { latency } from './latency.js';
import { memory } from './memory.js';
import type { PartName, PeersOptions } from './options.js';
import type { Part } from './part.js';
import { sizes } from './sizes.js';
import { start } from './start.js';
import { SubjectRunner } from './subjects.js';
import { throughput } from './throughput.js';
import { traffic } from './traffic.js';
import { replicated, wait, workloads } from './workloads.js';
import { writes } from './writes.js';

const PARTS: Readonly<Record<PartName, Part & { readonly title: string }>> = {
  throughput: { title: 'Throughput', ...throughput },
  latency: { title: 'Latency', ...latency },
  sizes: { title: 'Value sizes and key distributions', ...sizes },
  memory: { title: 'Memory per key', ...memory },
  writes: { title: 'Write amplification', ...writes },
  start: { title: 'Start time and idle use', ...start },
  workloads: { title: 'Everyday workloads', ...workloads },
  replicated: { title: 'Three replicas', ...replicated },
  wait: { title: 'Three replicas, beside Valkey with WAIT', ...wait },
  traffic: { title: 'Production traffic', ...traffic },
  cost: { title: 'Cost at a fixed rate', ...cost },
};

export const print = (...paragraphs: readonly string[]): void => console.log(`${paragraphs.join('\n\n')}\n`);

async function machineOf({ subjects, versions }: FoundPeers): Promise<MachineFacts> {
  const hasCluster = subjects.some((subject) => subject.startsWith('cluster'));
  const facts = await machineFacts(['redis-benchmark', ...(hasCluster ? ['nats-server'] : [])]);
  return { ...facts, versions: { ...versions, ...facts.versions } };
}

/** Returns the results of the parts that ran. `onResult` receives each at once, so that a later failure does not lose it. */
export async function runParts(
  options: PeersOptions,
  resources: Resources,
  onResult?: (result: Result) => Promise<void>,
): Promise<Result[]> {
  const found = await findPeers(options.subjects, options.paths);
  const machine = await machineOf(found);
  const warning = busyWarning(machine);
  print(machineText(machine), ...found.skipped, ...(warning === undefined ? [] : [warning]));
  const runner = new SubjectRunner(found.paths, resources);
  const results: Result[] = [];
  for (const name of options.parts) {
    const part = PARTS[name];
    const subjects = found.subjects.filter((subject) => part.subjects.includes(subject));
    const context = { options, subjects, versions: machine.versions, paths: found.paths, runner };
    const missing = subjects.length === 0 ? `one of the subjects ${part.subjects.join(', ')}` : part.missing?.(context);
    if (missing !== undefined) {
      print(`Skipping ${name}: it needs ${missing}.`);
      continue;
    }
    const startedAt = new Date();
    const { report, stored } = await part.measure(context);
    progress(`${name} took ${Math.round((Date.now() - startedAt.getTime()) / 1_000)} s`);
    print(`## ${part.title}`, ...report);
    const result = { suite: `peers-${name}`, startedAt, machine, ...stored };
    results.push(result);
    await onResult?.(result);
  }
  return results;
}
