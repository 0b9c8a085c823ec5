import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type { DynamicModule, INestApplicationContext } from '@nestjs/common';
import type { RuntimeConfig } from '#libs/server/config';
import { GatewayHost } from '#libs/hosts/gateway-host';
import { RestModule, type RestGateway } from '#libs/server/rest';
import { browserPolicy } from '../listeners/browser-policy.js';
import { isProtectedFrom } from '../listeners/protected-mode.js';
import type { ServiceContext } from '../service-context.js';
import { runTool } from '../tools/tool-client.js';

/** Creates the REST module for the gateway host of `app`. */
export function makeRest(context: ServiceContext, app: INestApplicationContext): DynamicModule {
  const { config, settings, clock, telemetry, logger, softwareVersion } = context;
  const host = app.get<GatewayHost>(GatewayHost, { strict: false });
  const hasTokens = config.security.restTokens.length > 0;
  return RestModule.register({
    gateway: restGateway(host, settings),
    runTool: (nodeId, request) => runTool(context, nodeId, request),
    tokens: config.security.restTokens,
    isOpen: config.security.restOpen,
    turnedOffCommands: config.origin.turnedOffCommands,
    maxValueBytes: config.limits.maxValueBytes,
    softwareVersion,
    browsers: browserPolicy(config, 'rest'),
    isProtectedFrom: (socket) => isProtectedFrom(socket, settings.current, hasTokens || host.requiresLogin),
    consoleFolder: config.http.console ? consoleFolder() : undefined,
    traceUrl: config.http.traceUrl,
    clock,
    telemetry,
    logger,
    logsEveryRequest: () => settings.current.debug.correlationTracking,
  });
}

/** Resolves the package by its own name, because this module runs at different depths: as source, compiled and bundled. */
function consoleFolder(): string {
  return join(dirname(createRequire(import.meta.url).resolve('hypercache/package.json')), 'dist', 'console');
}

/** The definitions of stores come with the cluster's table. */
function restGateway(host: GatewayHost, settings: RuntimeConfig): RestGateway {
  return {
    settings,
    view: host.view,
    callers: host.callers,
    commands: host.commands,
    get requiresLogin() {
      return host.requiresLogin;
    },
    get routing() {
      return host.routing;
    },
    stores: () => host.routing?.table.stores ?? [],
    keyCount: (store) => host.info.keyCount(store),
    nearFilter: (storeId) => host.nearFilters.figuresOf(storeId),
    change: (changes, onOutcome, requester) => host.change(changes, onOutcome, requester),
    storeDrop: (name) => host.storeDrop(name),
    events: host.questions.events,
    repairs: host.questions.repairs,
    readFeeds: (request, onOutcome) => host.feeds.read(request, onOutcome),
    execute: (command, options, onReply) => host.execute(command, options, onReply),
    connect: (options, peer, onReplies) => host.connect(options, peer, onReplies),
  };
}
