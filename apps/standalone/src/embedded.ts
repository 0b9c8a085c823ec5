/** The child process of `startServer()`. It sends its ports once it is ready, and then confirms each move of its clock. */
import { SystemClock } from '#libs/adapters/runtime-node';
import { hostAndPort, isWildcard, loadEmbeddedConfig } from '#libs/server/config';
import type { RunningService, RunOptions } from '#libs/server/service';
import type { EmbeddedReport } from '#libs/server/service-process';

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
const send = (message: EmbeddedReport | 'moved'): void => void process.send?.(message, () => undefined);

/** `settings` is JSON. */
export function attachToParent(settings: string): Partial<RunOptions> {
  const clock = new MovableClock();
  process.on('message', (aheadMs: number) => {
    clock.aheadMs = aheadMs;
    send('moved');
  });
  return {
    clock,
    isShortLived: true,
    configure: () => loadEmbeddedConfig(JSON.parse(settings)),
    onReady: (service) => send(reportOf(service)),
  };
}
