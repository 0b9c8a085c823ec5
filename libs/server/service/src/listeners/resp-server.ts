import { Inject, Injectable } from '@nestjs/common';
import type { HyperCacheConfig } from '#libs/server/config';
import { GatewayHost, type GatewaySession } from '#libs/hosts/gateway-host';
import { METRICS, type MetricsRegistry } from '#libs/adapters/metrics-prom';
import { RespListener, type ListenerTraffic, type ListenerTuning } from '#libs/adapters/resp-listener';
import { listenError } from './ports.js';
import { isProtectedFrom, PROTECTED_MODE_ERROR } from './protected-mode.js';
import { addSentinelListener } from './sentinel-listener.js';
import { hasUnixSocket, openUnixSocket } from './socket-file.js';
import { SERVICE_CONTEXT, type ServiceContext } from '../service-context.js';
import { whenReady } from '../lifecycle/when-ready.js';

/** The bytes that a paused connection may still read, which is Node's own chunk size. */
const HIGH_WATER_BYTES = 64 * 1024;

/** The service's RESP listener. It opens after the hosts and closes first. */
@Injectable()
export class RespServer {
  constructor(
    @Inject(SERVICE_CONTEXT) private readonly context: ServiceContext,
    @Inject(GatewayHost) gateway: GatewayHost,
  ) {
    const { config, endpoints, lifecycle, metrics } = context;
    if (endpoints.respPort === 0 && !hasUnixSocket(context)) return;
    const listener = this.makeListener(gateway);
    context.settings.onChange((changed) => listener.tune(listenerTuning(changed)));
    lifecycle.onStart('open-listeners', 'RESP', () => this.open(listener));
    // Replies get half of the shutdown timeout. The other half is for the later phases.
    const graceMs = config.limits.shutdownTimeoutMs / 2;
    lifecycle.onStop('close-listeners', 'RESP', () => {
      context.tls.resp?.stop();
      gateway.endBlockingCommands();
      return listener.close({ graceMs });
    });
    context.faults?.addPort({ interrupt: () => listener.interrupt(), listen: () => this.listen(listener) });
    addListenerMetrics(metrics, listener.traffic);
    if (gateway.sentinel !== undefined) addSentinelListener(context, gateway.sentinel);
  }

  /** A cluster port is never shared, because clients must reach one particular node. */
  private get isShared(): boolean {
    return this.context.config.network.reusePort && this.context.role !== 'storage-node';
  }

  private makeListener(gateway: GatewayHost): RespListener<GatewaySession> {
    const { config, addresses, endpoints, faults, logger, settings, tls } = this.context;
    return new RespListener({
      addresses: endpoints.respPort === 0 ? [] : addresses,
      port: endpoints.respPort,
      reusePort: this.isShared,
      tls: tls.resp?.serverOptions,
      handler: faults?.delays.around(gateway.sockets) ?? gateway.sockets,
      ...listenerTuning(config),
      highWaterBytes: HIGH_WATER_BYTES,
      isIdle: (session) => gateway.isIdle(session) && faults?.delays.holds(session.socket) !== true,
      isListening: (session) => session.subscriptions !== undefined || session.isMonitor,
      refusalOf: (socket) =>
        isProtectedFrom(socket, settings.current, gateway.requiresLogin) ? PROTECTED_MODE_ERROR : undefined,
      onRefused: () => void gateway.statistics.connectionsRefused++,
      onHandlerError: (error, remoteAddress) => {
        logger.log('ERROR', 'RESP_SERVER', 'a connection was closed by a defect', {
          error,
          details: { remoteAddress },
        });
      },
    });
  }

  private async open(listener: RespListener<GatewaySession>): Promise<void> {
    const { config, health, tls } = this.context;
    // Clients may write as soon as the port opens. If the cluster is still not serving after the wait, commands return
    // errors.
    await whenReady(health, config.limits.requestTimeoutMs);
    await this.listen(listener);
    tls.resp?.watch((credentials) => listener.setCredentials(credentials));
  }

  private async listen(listener: RespListener<GatewaySession>): Promise<void> {
    const setting = this.context.role === 'storage-node' ? 'cluster_port' : 'resp_port';
    await listener.start().catch((error: unknown) => Promise.reject(listenError(setting, error, this.isShared)));
    if (hasUnixSocket(this.context)) await openUnixSocket(this.context, listener);
  }
}

/** Returns the options that may change while the listener is open. */
function listenerTuning({ limits }: HyperCacheConfig): ListenerTuning {
  return {
    maxClients: limits.maxClients,
    keepAliveMs: limits.tcpKeepAliveMs,
    idleTimeoutMs: limits.clientIdleTimeoutMs,
  };
}

function addListenerMetrics(metrics: MetricsRegistry, traffic: ListenerTraffic): void {
  metrics.counter({
    ...METRICS.networkBytes,
    labelNames: ['link', 'direction'],
    read: () => [
      { labels: { link: 'client', direction: 'in' }, value: traffic.bytesIn },
      { labels: { link: 'client', direction: 'out' }, value: traffic.bytesOut },
    ],
  });
  metrics.plainCounter(METRICS.connectionsAccepted, () => traffic.accepted);
  metrics.plainCounter(METRICS.connectionsRefused, () => traffic.refused);
}
