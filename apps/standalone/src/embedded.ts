/** The child process of `startServer()`. It sends its ports once it is ready, and then serves its parent's requests. */
import { SystemClock } from '#libs/adapters/runtime-node';
import { assertNever } from '#libs/foundation/kernel';
import { hostAndPort, isWildcard, loadEmbeddedConfig } from '#libs/server/config';
import { InjectedFaults, type RunningService, type RunOptions } from '#libs/server/service';
import type { EmbeddedOutcome, EmbeddedReport, EmbeddedRequest } from '#libs/server/service-process';

class MovableClock extends SystemClock {
  aheadMs = 0;

  override wallMs(): number {
    return super.wallMs() + this.aheadMs;
  }
}

function reportOf({ context: { addresses, config, tls }, report }: RunningService): EmbeddedReport {
  const bound = addresses[0].host;
  const loopback = bound.includes(':') ? '::1' : '127.0.0.1';
  const host = isWildcard(bound) ? loopback : bound;
  return {
    host,
    port: report.respPort,
    url: `${tls.resp ? 'rediss' : 'redis'}://${hostAndPort(host, report.respPort)}`,
    httpUrl: `${tls.rest ? 'https' : 'http'}://${hostAndPort(host, report.httpPort)}`,
    hasDataFolder: !config.origin.isDiskless,
  };
}

/** A failure means that the parent is gone, and the parent guard then stops this process. */
const send = (message: EmbeddedReport | EmbeddedOutcome): void => void process.send?.(message, () => undefined);

function serve(request: EmbeddedRequest, clock: MovableClock, faults: InjectedFaults): Promise<void> | void {
  switch (request.type) {
    case 'clock':
      return void (clock.aheadMs = request.aheadMs);
    case 'offline':
      return faults.goOffline();
    case 'online':
      return faults.goOnline();
    case 'fail':
      return faults.fail(request.command, request.error, request.isOnce);
    case 'delay':
      return faults.delays.set(request.delayMs);
    case 'clear':
      return faults.clear();
    default:
      return assertNever(request);
  }
}

/** `settings` is JSON. */
export function attachToParent(settings: string): Partial<RunOptions> {
  const clock = new MovableClock();
  const faults = new InjectedFaults();
  let previous = Promise.resolve();
  process.on('message', (request: EmbeddedRequest) => {
    previous = previous
      .then(() => serve(request, clock, faults))
      .then(
        () => send({}),
        (error: Error) => send({ failure: error.message }),
      );
  });
  return {
    clock,
    faults,
    isShortLived: true,
    configure: () => loadEmbeddedConfig(JSON.parse(settings)),
    onReady: (service) => {
      // cached-start.ts must save the code first, because the parent may kill this process once it has the report.
      (process as NodeJS.EventEmitter).emit('embedded-ready');
      send(reportOf(service));
    },
  };
}
