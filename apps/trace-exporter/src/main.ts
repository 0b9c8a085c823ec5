/** The worker thread that encodes a service's spans and sends them to the collectors. */
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { collectGarbage } from '#libs/adapters/runtime-node';
import { type ExportThreadData, serveExports } from '#libs/adapters/telemetry-otel';

await serveExports(parentPort as MessagePort, workerData as ExportThreadData);
// An idle thread would keep the garbage of its startup.
collectGarbage(true);
