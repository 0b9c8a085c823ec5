import { Controller, Delete, Get, Inject, Param, Patch, Post, Put, Req, Res } from '@nestjs/common';
import {
  DEFAULT_STORE_NAME,
  evictsMore,
  newStore,
  sharedFailoverWarning,
  type TableStore,
  withoutKeyNames,
} from '#libs/control/cluster';
import { StoreSummary, summariesOf } from '#libs/commands';
import { authorize, callerOf } from '../access/authorize.js';
import { CommandRunner } from '../commands/command-runner.js';
import { ProblemException } from '../problems/problem.js';
import { BodyReader } from '../http/request-body.js';
import { contextOf, type RequestOrigin, type RestRequest, type RestResponse } from '../http/request-context.js';
import { API_PREFIX, REST_BOUNDS, REST_OPTIONS, type RestOptions } from '../rest-options.js';
import { changePrefixes, changesPrefixes } from './prefix-change.js';
import { checkForQueue } from './queue-check.js';
import { changesOf, FilterBody, filterOf, StoreBody, type StoreChangesBody, StoreUpdateBody } from './store-body.js';
import { outageOf } from './store-outage.js';
import { validated } from '../http/validation.js';
import type { Static } from '../http/schema.js';
import { filterReply, storeReply } from './store-replies.js';
import type {
  DroppedStoreReply,
  FilterDetailReply,
  FilterReply,
  KeyCounts,
  StoreDetailReply,
  StoreReply,
  StoresReply,
} from './store-schemas.js';
import { filterStatisticsReply, statisticsReply, type StoreStatisticsReply } from './store-statistics.js';

/** Lists, creates, changes and drops stores, and reports their statistics. */
@Controller(`${API_PREFIX}/stores`)
export class StoresController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(BodyReader) private readonly bodies: BodyReader,
    @Inject(REST_OPTIONS) private readonly options: RestOptions,
  ) {}

  @Get()
  list(@Req() request: RestRequest): Static<typeof StoresReply> {
    const { view, routing } = this.options.gateway;
    const faults = { refusedStores: view.coverage().refusedStores, refusingDisks: view.health().refusingDisks };
    const stores = this.visibleStores(request).map((store) => {
      const outage = routing && outageOf(store, routing.table, faults);
      return { ...this.reply(store, request), ...(outage && { outage }) };
    });
    return { stores };
  }

  @Post()
  async create(@Req() request: RestRequest, @Res({ passthrough: true }) response: RestResponse): Promise<StoreReply> {
    const body = validated(StoreBody, await this.bodies.readJson(request, REST_BOUNDS.maxStoreBodyBytes));
    authorize(request, ['STORE', 'CREATE', body.name], DEFAULT_STORE_NAME);
    const definition = newStore({ ...changesOf(body), name: body.name }, this.options.gateway.view.storeDefaults);
    await this.commands.change([{ type: 'CreateStore', definition }], contextOf(request).origin);
    response.setHeader('Location', `/${API_PREFIX}/stores/${encodeURIComponent(body.name)}`);
    return this.changeReply(body.name, body, request);
  }

  @Patch(':store')
  async alter(@Param('store') name: string, @Req() request: RestRequest): Promise<StoreReply> {
    const body = validated(StoreUpdateBody, await this.bodies.readJson(request, REST_BOUNDS.maxStoreBodyBytes));
    const changes = changesOf(body);
    const { changes: _feed, historyMs: _history, together: _together, ...others } = changes;
    // Without options, the command stands for any change.
    if (Object.keys(others).length > 0) authorize(request, ['STORE', 'ALTER', name], name);
    if (changesPrefixes(this.commands, name, body)) {
      const plan = await changePrefixes(this.commands, name, body, request);
      return { ...this.reply(this.commands.store(name), request), ...(plan && { plan }) };
    }
    const [store, { origin }] = [this.commands.store(name), contextOf(request)];
    if (body.force !== true && evictsMore(store, changes)) await checkForQueue(this.commands, store, origin);
    await this.commands.change([{ type: 'AlterStore', name, changes }], origin);
    return this.changeReply(name, body, request);
  }

  @Delete(':store')
  async drop(
    @Param('store') name: string,
    @Req() request: RestRequest,
    @Res({ passthrough: true }) response: RestResponse,
  ): Promise<Static<typeof DroppedStoreReply> | undefined> {
    const { users, steps } = this.options.gateway.storeDrop(name);
    for (const changes of steps) await this.commands.change(changes, contextOf(request).origin);
    if (users.length > 0) return { disabled_users: users };
    response.status(204);
    return undefined;
  }

  @Get(':store/stats')
  async stats(@Param('store') name: string, @Req() request: RestRequest): Promise<StoreStatisticsReply> {
    const store = this.commands.store(name);
    const summary = await this.summary(name, contextOf(request).origin);
    const { gateway } = this.options;
    return statisticsReply(store, summary, gateway.nearFilter(store.id), gateway.keyCount(store));
  }

  @Get(':store/filter')
  async filter(@Param('store') name: string, @Req() request: RestRequest): Promise<FilterDetailReply> {
    const store = this.commands.store(name);
    const near = this.options.gateway.nearFilter(store.id);
    const statistics = this.summary(name, contextOf(request).origin).then((all) => filterStatisticsReply(all, near));
    return { ...filterReply(store), ...(await orError(statistics)) };
  }

  @Put(':store/filter')
  async setFilter(@Param('store') name: string, @Req() request: RestRequest): Promise<FilterReply> {
    const body = validated(FilterBody, await this.bodies.readJson(request, REST_BOUNDS.maxStoreBodyBytes));
    await this.commands.change(
      [{ type: 'AlterStore', name, changes: { filter: filterOf(body) } }],
      contextOf(request).origin,
    );
    return filterReply(this.commands.store(name));
  }

  @Get(':store')
  async detail(@Param('store') name: string, @Req() request: RestRequest): Promise<StoreDetailReply> {
    const store = this.commands.store(name);
    return { ...this.reply(store, request), ...(await orError(this.statistics(name, contextOf(request).origin))) };
  }

  private changeReply(name: string, { durable }: StoreChangesBody, request: RestRequest): StoreReply {
    const store = this.commands.store(name);
    const warning = durable === true ? sharedFailoverWarning(store, this.visibleStores(request)) : undefined;
    return { ...this.reply(store, request), ...(warning !== undefined && { warning }) };
  }

  private visibleStores(request: RestRequest): readonly TableStore[] {
    const caller = callerOf(request);
    return this.options.gateway.stores().filter(({ name }) => caller.allowsStore(name));
  }

  private reply(store: TableStore, request: RestRequest): StoreReply {
    const isHidden = callerOf(request).visibleKeys()?.showsAllKeys(store.name) === false;
    return storeReply(isHidden ? withoutKeyNames(store) : store, this.options.gateway.view);
  }

  /** Returns a store's statistics from all storage nodes. */
  private async summary(store: string, origin: RequestOrigin): Promise<StoreSummary> {
    const reply = await this.commands.run({ store, database: 0, origin }, ['HC.STOREREPORT', store]);
    return summariesOf(reply).get(store) ?? new StoreSummary();
  }

  private async statistics(store: string, origin: RequestOrigin): Promise<KeyCounts> {
    const sizes = (await this.commands.run({ store, database: 0, origin }, ['HC.DBSIZES'])) as number[][];
    const databases: Record<string, number> = {};
    for (const [database, count] of sizes) if (count > 0) databases[database] = (databases[database] ?? 0) + count;
    return { keys: sizes.reduce((sum, [, count]) => sum + count, 0), databases };
  }
}

interface Statistics<T> {
  readonly statistics: T | null;
  readonly statistics_error?: string;
}

/** Resolves with the statistics, or with the reason why there are none. */
async function orError<T>(statistics: Promise<T>): Promise<Statistics<T>> {
  try {
    return { statistics: await statistics };
  } catch (error) {
    if (!(error instanceof ProblemException)) throw error;
    return { statistics: null, statistics_error: error.problem.detail };
  }
}
