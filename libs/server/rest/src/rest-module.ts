/** The REST module: its controllers, and the guard and interceptor that run before each of them. */
import { type DynamicModule, Module, UseGuards, UseInterceptors } from '@nestjs/common';
import { APP_FILTER } from '@nestjs/core';
import { AccessGuard } from './access/access-guard.js';
import { BatchController } from './batch-controller.js';
import { ChangesController } from './changes-controller.js';
import { ClusterController } from './cluster-controller.js';
import { ClusterOperationsController } from './cluster-operations-controller.js';
import { CollectionsController } from './collections-controller.js';
import { CommandRunner } from './command-runner.js';
import { PreconditionInterceptor } from './conditional/precondition-interceptor.js';
import { ConfigController } from './config-controller.js';
import { DiagnosticsController } from './diagnostics-controller.js';
import { HistoryController } from './history-controller.js';
import { HotKeysController } from './hot-keys-controller.js';
import { KeyBrowsingController } from './key-browsing-controller.js';
import { KeysController } from './keys-controller.js';
import { NodeToolsController } from './node-tools-controller.js';
import { ProblemFilter } from './problem-filter.js';
import { BodyReader } from './request-body.js';
import { REST_OPTIONS, type RestOptions } from './rest-options.js';
import { PoliciesController } from './policies-controller.js';
import { StoresController } from './stores-controller.js';

const CONTROLLERS = [
  StoresController,
  ChangesController,
  KeysController,
  HistoryController,
  BatchController,
  ClusterController,
  ClusterOperationsController,
  HotKeysController,
  DiagnosticsController,
  CollectionsController,
  KeyBrowsingController,
  NodeToolsController,
  PoliciesController,
  ConfigController,
];

for (const controller of CONTROLLERS) {
  UseGuards(AccessGuard)(controller);
  // Entries have validators, so their controller evaluates preconditions itself.
  if (controller !== KeysController) UseInterceptors(PreconditionInterceptor)(controller);
}

/** The REST controllers. `setUpRest` installs the middleware that must run before Nest's router. */
@Module({})
export class RestModule {
  static register(options: RestOptions): DynamicModule {
    return {
      module: RestModule,
      controllers: CONTROLLERS,
      providers: [
        { provide: REST_OPTIONS, useValue: options },
        CommandRunner,
        BodyReader,
        AccessGuard,
        { provide: APP_FILTER, useClass: ProblemFilter },
      ],
      exports: [REST_OPTIONS],
    };
  }
}
