/** `hypercache frames`: connects to NATS with the settings of a service, and watches until a limit or a signal. */
import type { NatsBusError } from '#libs/adapters/bus-nats';
import { ToolError } from '#libs/tools/client';
import { connectToNats, loadNatsSettings } from '../../connection/nats-connection.js';
import type { NatsFlags } from '../../connection/nats-flags.js';
import { onStopSignal } from '../../stop-signals.js';
import type { Printer } from '../printer.js';
import { FrameWatch } from './frame-watch.js';

export interface FramesOptions {
  readonly natsFlags: NatsFlags;
  readonly baseFolder: string;
  readonly subjects: readonly string[];
  readonly showsValues: boolean;
  readonly maxMessages: number;
  readonly seconds: number;
}

export async function runFrames(options: FramesOptions, printer: Printer): Promise<void> {
  const config = loadNatsSettings(options.natsFlags, options.baseFolder);
  const cluster = config.cluster.name;
  let end: (problem?: string) => void;
  const ended = new Promise<string | undefined>((resolve) => (end = resolve));
  const onError = ({ kind, error }: NatsBusError): void => {
    if (kind !== 'unreachable') end(`${kind}: ${(error as Error).message}`);
  };
  const bus = await connectToNats(config, { name: 'hypercache-frames', onError });
  const watch = new FrameWatch(bus, printer, { ...options, cluster, nowMs: Date.now, onComplete: () => end() });
  bus.onStatus((status) => status === 'connected' || end('the connection to NATS was lost'));
  // The line signals to a script that the subscriptions are active.
  const announce = (): void =>
    console.error(`Watching ${options.subjects.join(' ')} of "${cluster}" for up to ${options.seconds} s.`);
  bus.flush().then(announce, () => undefined);
  const timer = setTimeout(() => end(), options.seconds * 1_000);
  const ignoreSignals = onStopSignal(() => end());
  const problem = await ended;
  clearTimeout(timer);
  ignoreSignals();
  watch.stop();
  await bus.close();
  if (problem !== undefined) throw new ToolError(problem);
}
