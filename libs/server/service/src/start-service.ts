/**
 * Starts a service from its configuration and stops it in the right order. Signals and exit codes are handled by
 * run-service.ts, so tests can use this file with their own hosts.
 */
import 'reflect-metadata';
import { NestFactory } from '@nestjs/core';
import type { DynamicModule, INestApplicationContext, NestApplicationOptions, Type } from '@nestjs/common';
import type { NestExpressApplication } from '@nestjs/platform-express';
import { resolveNodeId, RuntimeConfig, SettingOrder, type HyperCacheConfig, type Role } from '#libs/server/config';
import { FilesDisk, FolderVolume } from '#libs/adapters/disk-files';
import { NestLoggerAdapter, type PinoLogger } from '#libs/adapters/logger-pino';
import { loadCodec } from '#libs/adapters/codec-zstd';
import { loadDigests } from '#libs/adapters/digests-wasm';
import { LuaScripts } from '#libs/adapters/scripts-lua';
import { SnowballStemmers } from '#libs/adapters/stemmers-snowball';
import { MetricsRegistry } from '#libs/adapters/metrics-prom';
import { browserGuard, REST_APPLICATION_OPTIONS } from '#libs/server/rest';
import { CoalescedTimers, SystemClock, SystemProcessUsage, SystemRng, TcpDialer } from '#libs/adapters/runtime-node';
import { createTelemetry, type ManagedTelemetry } from '#libs/adapters/telemetry-otel';
import { DiskReserve, ReservedDisk } from '#libs/durability/disk-reserve';
import { VolatileDisk } from '#libs/durability/volatile-disk';
import type { Clock, TimerHandle } from '#libs/foundation/ports';
import { DeadlineExtensions, scriptTimer } from '#libs/hosts/cluster-member';
import { GatewayAnswers } from '#libs/hosts/script-host';
import { SharedCalls, subjectsOf } from '#libs/protocol/wire';
import { browserPolicy } from './listeners/browser-policy.js';
import { addBusMetrics } from './metrics/bus-metrics.js';
import type { Buses, BusNeeds, ConnectBuses } from './bus/buses.js';
import type { PortGateway } from './cluster-port/port-gateway.js';
import { startBusyReporter } from './bus/busy-reporter-thread.js';
import { addCompressionMetrics, compressingBus } from './bus/compression.js';
import { lockDataFolder } from './data-folder/data-folder-lock.js';
import { orderedPortsOf } from './data-folder/ordered-stores.js';
import { addDataFolderMetrics } from './metrics/data-folder-metrics.js';
import { endWithoutBus } from './lifecycle/end-without-bus.js';
import { followSettings } from './lifecycle/follow-settings.js';
import type { InjectedFaults } from './faults/injected-faults.js';
import { HttpListener } from './listeners/http-listener.js';
import { ListenerTls } from './listeners/listener-tls.js';
import { LoggingBus } from './bus/logging-bus.js';
import { chooseAddresses, chooseEndpoints, StartError } from './listeners/ports.js';
import { readyReport, type ReadyReport } from './lifecycle/ready-report.js';
import type { ServiceContext } from './service-context.js';
import { ServiceHealth } from './lifecycle/service-health.js';
import { ServiceLifecycle } from './lifecycle/service-lifecycle.js';
import { AdminModule } from './modules/admin.module.js';
import { ServiceModule } from './modules/service.module.js';
import { checkPortSharing } from './listeners/shared-port.js';
import { SOFTWARE_VERSION } from './software-version.js';
import { telemetryOptions } from './telemetry-options.js';
import { NodeTools } from './tools/node-tools.js';
import { whenReady } from './lifecycle/when-ready.js';

/** How long requests on the admin port may still take after everything else has stopped. */
const LAST_ANSWERS_MS = 1_000;

/** Receives HTTP requests or bus messages. */
type Listener = Pick<HttpListener, 'close'>;

export interface ServiceDefinition {
  readonly role: Role;
  readonly connectBuses: ConnectBuses;
  /** The program that reports this process as busy from a worker thread. Only gateways and storage nodes have one. */
  readonly busyReporter?: URL;
  /** The program of the thread that exports spans. Without it, the main thread exports them. */
  readonly traceExporter?: URL;
  /** The program of the process that holds the histories' database. Without it, this process holds the database. */
  readonly levelProcess?: URL;
  /** The host modules. Each registers its components with health, lifecycle and metrics. */
  readonly modules: readonly Type<unknown>[];
  /** Whether there are controllers with bus patterns. */
  readonly hasBusControllers: boolean;
  /** Creates the HTTP port's root module after the hosts, which `app` provides. Called only if REST is enabled. */
  readonly api?: (context: ServiceContext, app: INestApplicationContext) => Promise<DynamicModule>;
  /** Configures the HTTP application before it listens. */
  readonly setUpApi?: (app: NestExpressApplication) => void;
  /** Default: the system's clock. */
  readonly clock?: Clock;
  /** See {@link ServiceContext.faults}. */
  readonly faults?: InjectedFaults;
  /** See {@link ServiceContext.stopProcess}. */
  readonly stopProcess?: () => void;
  /** Called after the recovery of the data, before the process joins the cluster. */
  readonly onRecovered?: () => void;
}

export interface RunningService {
  readonly context: ServiceContext;
  readonly report: ReadyReport;
  /** Resolves once the service is ready. Stays pending if it never becomes ready. */
  whenReady(): Promise<void>;
  /** Marks the service as not ready, finishes in-flight work, leaves the cluster and disconnects. Never rejects. */
  stop(): Promise<void>;
}

/**
 * Starts a service. `signal` aborts the waits for NATS and for the cluster table. Rejects with ConfigError, NatsConnectError, StartError or a
 * host's error, and then leaves nothing open.
 */
export async function startService(
  definition: ServiceDefinition,
  config: HyperCacheConfig,
  logger: PinoLogger,
  nodeId: string = resolveNodeId(config, definition.role),
  signal: AbortSignal = new AbortController().signal,
): Promise<RunningService> {
  checkPortSharing(config, definition.role);
  const addresses = await chooseAddresses(config);
  const endpoints = await chooseEndpoints(config, definition.role, addresses);
  const tls = {
    resp: endpoints.respPort === 0 ? undefined : await ListenerTls.load('resp', config.tls, logger),
    rest: endpoints.httpPort === 0 ? undefined : await ListenerTls.load('rest', config.tls, logger),
  };
  const isStorage = definition.role === 'standalone' || definition.role === 'storage-node';
  const orderedPorts = isStorage ? orderedPortsOf(config, definition, logger) : {};
  const [digests, codec] = isStorage ? await Promise.all([loadDigests(), loadCodec()]).catch(failWithoutWasm) : [];
  const order = new SettingOrder(config, definition.role, (message) => logger.log('WARN', 'LIFECYCLE', message));
  const settings = new RuntimeConfig(config, order);
  const timers = new CoalescedTimers();
  const tracing = { ...telemetryOptions(config, definition.role, nodeId), logger };
  const telemetry = await createTelemetry(tracing, definition.traceExporter);
  const clock = definition.clock ?? new SystemClock();
  const extensions = new DeadlineExtensions(config.limits, definition.role === 'standalone');
  settings.onChange(({ limits }) => void (extensions.limits = limits));
  const extensionMs = (peer: string): number => extensions.extensionFor([peer], clock.monotonicMs());
  const needs = { config, role: definition.role, nodeId, timers, logger, signal, extensionMs };
  const buses = await definition.connectBuses(needs);
  const portGateway = await connectPortGateway(definition, needs).catch(async (error: unknown) => {
    await buses.close();
    throw error;
  });
  const reporter = await startBusyReporter(definition.busyReporter, needs);
  const data = new LoggingBus(buses.data, logger);
  const compression = compressingBus(definition.role, data, settings, logger);
  const tools = new NodeTools();
  const reserve = new DiskReserve(new FolderVolume(config.persistence.dataDir));
  const context: ServiceContext = {
    role: definition.role,
    config,
    settings,
    nodeId,
    softwareVersion: SOFTWARE_VERSION,
    endpoints,
    addresses,
    tls,
    control: new LoggingBus(buses.control, logger),
    data: portGateway?.pair(compression ?? data) ?? compression ?? data,
    portGateway,
    compression,
    carrier: buses.carrier,
    isNatsOpen: buses.isNatsOpen,
    ...(buses.streams !== undefined && { streams: buses.streams }),
    disk: config.origin.isDiskless
      ? new VolatileDisk({ runLater: (operation) => timers.endOfTurn(operation) })
      : new ReservedDisk(new FilesDisk(config.persistence.dataDir, { turns: timers.turns }), reserve),
    diskSpace: reserve,
    ...orderedPorts,
    digests,
    codec,
    stemmers: new SnowballStemmers(),
    scripts: new LuaScripts({
      maxSteps: config.scripts.maxSteps === 0 ? undefined : config.scripts.maxSteps,
      maxMemoryBytes: config.scripts.maxMemory,
      compiledCacheBytes: config.scripts.compiledCacheSize,
    }),
    ...(definition.role === 'standalone' && {
      gatewayAnswers: new GatewayAnswers(),
      longWork: scriptTimer(clock),
    }),
    ...((definition.role === 'standalone' || portGateway !== undefined) &&
      config.protocols.directPath && { sharedCalls: new SharedCalls() }),
    ...(reporter !== undefined && { longWork: reporter.work }),
    extensions,
    clock,
    processUsage: new SystemProcessUsage(),
    timers,
    rng: new SystemRng(),
    dialer: new TcpDialer(),
    logger,
    telemetry,
    metrics: new MetricsRegistry({
      node: nodeId,
      role: definition.role,
    }),
    health: new ServiceHealth(),
    lifecycle: new ServiceLifecycle(logger),
    tools,
    faults: definition.faults,
    stopSignal: signal,
    stopProcess: definition.stopProcess,
  };
  followSettings(settings, logger, telemetry);
  tools.attach(context);
  addBusMetrics(context.metrics, buses);
  buses.carrier?.addMetrics(context.metrics);
  if (compression !== undefined) addCompressionMetrics(context.metrics, compression);
  registerLastSteps(context, telemetry, buses);
  context.lifecycle.onStop('disconnect', 'busy reporter', async () => reporter?.stop());
  context.lifecycle.onStop('disconnect', 'cluster port', async () => portGateway?.close());
  endWithoutBus(context);
  context.lifecycle.onStop('disconnect', 'ordered stores', async () => orderedPorts.ordered?.close());
  if (keepsData(context)) {
    lockWhileRunning(context, reserve);
    addDataFolderMetrics(context.metrics, reserve);
  }
  const listeners: Listener[] = [];
  try {
    await startApps(definition, context, listeners);
  } catch (error) {
    await stopAll(context, listeners);
    throw error;
  }
  let stopped: Promise<void> | undefined;
  return {
    context,
    report: readyReport(context, process.pid),
    whenReady: () => whenReady(context.health),
    stop: () => (stopped ??= stopAll(context, listeners)),
  };
}

/** Loads the gateway's code only for a storage node that has a cluster port. */
async function connectPortGateway(
  { role, connectBuses }: ServiceDefinition,
  needs: BusNeeds,
): Promise<PortGateway | undefined> {
  if (role !== 'storage-node' || needs.config.network.clusterPort === 0) return undefined;
  return (await import('./cluster-port/port-gateway.js')).PortGateway.connect(connectBuses, needs);
}

function registerLastSteps(
  { lifecycle, health, control, data }: ServiceContext,
  telemetry: ManagedTelemetry,
  buses: Buses,
): void {
  health.addCheck(() => (control.status === 'connected' ? undefined : `the control connection is ${control.status}`));
  health.addCheck(() => (data.status === 'connected' ? undefined : `the data connection is ${data.status}`));
  health.addCheck(() => buses.fault?.());
  lifecycle.onStop('flush', 'tracing', () => telemetry.shutdown());
  lifecycle.onStop('disconnect', 'bus', () => buses.close());
}

function failWithoutWasm(cause: unknown): never {
  const advice =
    'if virtual memory is limited (ulimit -v), raise the limit or set NODE_OPTIONS=--disable-wasm-trap-handler';
  throw new StartError(`cannot load a WebAssembly module: ${String(cause)}; ${advice}`, { cause });
}

/** Gateways store nothing but their node id. */
function keepsData({ role, config }: ServiceContext): boolean {
  if (config.origin.isDiskless) return false;
  return role === 'coordinator' || role === 'standalone' || (role === 'storage-node' && config.persistence.enabled);
}

/** Takes the lock before the hosts, which register their steps later, and holds it until the connections are closed. */
function lockWhileRunning({ lifecycle, config, timers }: ServiceContext, reserve: DiskReserve): void {
  const { dataDir } = config.persistence;
  let unlock = (): void => undefined;
  let watch: TimerHandle | undefined;
  lifecycle.onStart('open-folder', 'data folder', async () => {
    unlock = lockDataFolder(dataDir);
    watch = reserve.start(timers);
  });
  lifecycle.onStop('disconnect', 'data folder', async () => {
    watch?.cancel();
    unlock();
  });
}

async function startApps(definition: ServiceDefinition, context: ServiceContext, listeners: Listener[]): Promise<void> {
  const { config, lifecycle } = context;
  const hosts = await createHosts(definition, context);
  listeners.push({ close: () => hosts.close() });
  const adminListener = new HttpListener('admin_port', context, async () => {
    const admin = await createApp(ServiceModule.register(context, AdminModule), context);
    admin.use(browserGuard(browserPolicy(config, 'admin'), () => false));
    return admin;
  });
  listeners.push(adminListener);
  await adminListener.open();
  const apiListener = apiListenerOf(definition, context, hosts);
  if (apiListener !== undefined) listeners.push(apiListener);
  // Creating the application blocks the event loop, so it must precede the first heartbeat.
  await apiListener?.prepare();
  lifecycle.onStart('recover', 'end of recovery', async () => definition.onRecovered?.());
  await lifecycle.start();
  if (apiListener === undefined) return;
  // Half of the shutdown timeout, as for Redis clients. The other half is for the later phases.
  lifecycle.onStop('close-listeners', 'HTTP', () => apiListener.close(config.limits.shutdownTimeoutMs / 2));
  await apiListener.open();
  context.faults?.addPort(apiListener);
}

function apiListenerOf(
  { api: makeApi, setUpApi }: ServiceDefinition,
  context: ServiceContext,
  hosts: INestApplicationContext,
): HttpListener | undefined {
  if (makeApi === undefined || context.endpoints.httpPort === 0) return undefined;
  return new HttpListener('http_port', context, async () => {
    const api = await createApp(await makeApi(context, hosts), context);
    if (context.faults !== undefined) api.use(context.faults.delays.middleware);
    setUpApi?.(api);
    return api;
  });
}

/** The hosts are an application of their own, so that they can run before the HTTP framework is loaded. */
async function createHosts(definition: ServiceDefinition, context: ServiceContext): Promise<INestApplicationContext> {
  const { config, control, logger } = context;
  const module = ServiceModule.register(context, ...definition.modules);
  const options = { logger: new RoutineAsDebug(logger), abortOnError: false };
  if (!definition.hasBusControllers) return NestFactory.createApplicationContext(module, options);
  const { BusTransport } = await import('./bus/bus-transport.js');
  const strategy = new BusTransport(control, subjectsOf(config.cluster.name), logger);
  const hosts = await NestFactory.createMicroservice(module, { ...options, strategy });
  await hosts.listen();
  return hosts;
}

/** Body parsing is off: the admin port takes no bodies, and REST stores them as received. */
async function createApp(module: DynamicModule, { logger }: ServiceContext): Promise<NestExpressApplication> {
  const options: NestApplicationOptions = {
    ...REST_APPLICATION_OPTIONS,
    logger: new RoutineAsDebug(logger),
    abortOnError: false,
  };
  const app = await NestFactory.create<NestExpressApplication>(module, options);
  app.disable('x-powered-by');
  return app;
}

/** Nest logs every module and route at startup, which is useful only for debugging. */
class RoutineAsDebug extends NestLoggerAdapter {
  override log(message: unknown, ...rest: unknown[]): void {
    this.debug(message, ...rest);
  }
}

/** The admin port closes last, so that it reports the service as alive but not ready until the end. */
async function stopAll(context: ServiceContext, listeners: readonly Listener[]): Promise<void> {
  context.health.beginShutdown();
  await context.lifecycle.stop();
  await Promise.all(listeners.map((listener) => listener.close(LAST_ANSWERS_MS).catch(() => undefined)));
}
