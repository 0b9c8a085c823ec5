/** The slow log, the latency histograms and the statistics of all stores, for dashboards that poll. */
import { Controller, Get, Inject, Req } from '@nestjs/common';
import { StoreSummary, summariesOf } from '#libs/commands';
import { utf8Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import { callerOf } from '../access/authorize.js';
import { encoder, encodingOf } from '../collections/collection-pages.js';
import { CommandRunner } from '../commands/command-runner.js';
import type { RestRequest } from '../http/request-context.js';
import { API_PREFIX, REST_OPTIONS, type RestOptions } from '../rest-options.js';
import { statisticsReply, type StoreStatisticsReply } from '../stores/store-statistics.js';
import { validated } from '../http/validation.js';
import { query, queryCount } from '../http/query-fields.js';
import type { Static } from '../http/schema.js';
import type { CommandLatencyReply, LatenciesReply, SlowLogReply, SlowRequestReply } from './diagnostics-schemas.js';

const DEFAULT_SLOW_LOG_ENTRIES = 10;

export const SlowLogQuery = query({
  count: queryCount('The maximum number of entries.', 1_000, { default: DEFAULT_SLOW_LOG_ENTRIES }),
});

@Controller(`${API_PREFIX}/cluster`)
export class DiagnosticsController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(REST_OPTIONS) private readonly options: RestOptions,
  ) {}

  @Get('slowlog')
  async slowLog(@Req() request: RestRequest): Promise<SlowLogReply> {
    const { count = String(DEFAULT_SLOW_LOG_ENTRIES) } = validated(SlowLogQuery, request.query);
    const words = ['SLOWLOG', 'GET', count, 'WITHDETAILS'];
    const entries = await this.commands.observe(request, words, callerOf(request).visibleKeys());
    return { entries: entries.map(slowRequestReply), trace_url: this.options.traceUrl || null };
  }

  @Get('latency')
  async latency(@Req() request: RestRequest): Promise<Static<typeof LatenciesReply>> {
    return { commands: (await this.commands.observe(request, ['LATENCY', 'HISTOGRAM'])).map(commandLatencyReply) };
  }

  @Get('stats')
  async stats(@Req() request: RestRequest): Promise<{ readonly stores: readonly StoreStatisticsReply[] }> {
    const { gateway } = this.options;
    const summaries = summariesOf(await this.commands.observe(request, ['HC.STOREREPORT']));
    const caller = callerOf(request);
    const stores = gateway.stores().filter(({ name }) => caller.allowsStore(name));
    return {
      stores: stores.map((store) =>
        statisticsReply(
          store,
          summaries.get(store.name) ?? new StoreSummary(),
          gateway.nearFilter(store.id),
          gateway.keyCount(store),
        ),
      ),
    };
  }
}

type SlowLogRow = [id: number, seconds: number, micros: number, words: Uint8Array[], Uint8Array, Uint8Array];

/** The last field of an entry is the client's name, if it has one, and then `name=value` pairs. */
function slowRequestReply(row: RespValue): SlowRequestReply {
  const [id, seconds, micros, words, address, description] = row as SlowLogRow;
  const parts = utf8Text(description).split(' ');
  // A client's name can look like a pair, so the pairs start at the last `gateway=`.
  const start = parts.findLastIndex((part) => part.startsWith('gateway='));
  const pairs = start < 0 ? [] : parts.slice(start);
  const field = (name: string): string | null =>
    pairs.find((pair) => pair.startsWith(`${name}=`))?.slice(name.length + 1) ?? null;
  const encoding = encodingOf(words);
  return {
    id: Number(id),
    time: new Date(seconds * 1000).toISOString(),
    duration_us: micros,
    arguments: words.map(encoder(encoding)),
    encoding,
    client_address: utf8Text(address),
    client_name: parts.slice(0, parts.length - pairs.length).join(' ') || null,
    gateway: field('gateway'),
    node: field('node'),
    store: field('store'),
    trace_id: field('trace'),
    error: field('error'),
  };
}

type HistogramRow = [name: Uint8Array, [[unknown, calls: number], [unknown, buckets: [number, number][]]]];

function commandLatencyReply(row: RespValue): CommandLatencyReply {
  const [name, [[, calls], [, buckets]]] = row as HistogramRow;
  return { command: utf8Text(name), calls, buckets: buckets.map(([limit, count]) => ({ le_us: limit, count })) };
}
