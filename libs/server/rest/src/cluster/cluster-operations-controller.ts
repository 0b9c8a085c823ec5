import { Controller, Delete, Get, HttpCode, Inject, Param, Post, Query } from '@nestjs/common';
import { CLUSTER_LIMITS } from '#libs/control/cluster';
import type { RepairAsked } from '#libs/durability/replication';
import { CommandRunner } from '../commands/command-runner.js';
import { EventsQuery, FailoverQuery, ForgetQuery, RepairQuery } from './cluster-queries.js';
import { failure } from '../problems/problem.js';
import { repairReply } from './repair-replies.js';
import { API_PREFIX, REST_BOUNDS, REST_OPTIONS, type RestOptions } from '../rest-options.js';
import { validated } from '../http/validation.js';
import { eventsReply, moveReply, nodeReply, partitionReplies } from './cluster-replies.js';
import type { EventsReply, MovesReply, NodeReply, PartitionReply, RepairsReply } from './cluster-schemas.js';

const PARTITION = /^[0-9]{1,5}$/;

/**
 * Operator actions on the cluster. A reply means only that the action has started, because moving partitions takes
 * time.
 */
@Controller(`${API_PREFIX}/cluster`)
export class ClusterOperationsController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(REST_OPTIONS) private readonly options: RestOptions,
  ) {}

  @Post('nodes/:node/drain')
  @HttpCode(202)
  async drain(@Param('node') nodeId: string): Promise<NodeReply> {
    await this.commands.change([{ type: 'DrainNode', nodeId }]);
    return this.node(nodeId);
  }

  @Delete('nodes/:node/drain')
  @HttpCode(202)
  async undrain(@Param('node') nodeId: string): Promise<NodeReply> {
    await this.commands.change([{ type: 'UndrainNode', nodeId }]);
    return this.node(nodeId);
  }

  @Post('nodes/:node/failover')
  @HttpCode(202)
  async failOverNode(@Param('node') nodeId: string): Promise<NodeReply> {
    await this.commands.change([{ type: 'FailOverNode', nodeId }]);
    return this.node(nodeId);
  }

  @Delete('nodes/:node')
  @HttpCode(204)
  async forget(@Param('node') nodeId: string, @Query() query: Record<string, unknown>): Promise<void> {
    const { force } = validated(ForgetQuery, query);
    await this.commands.change([{ type: 'ForgetNode', nodeId, ...(force === 'true' && { force: true }) }]);
  }

  @Post('partitions/:partition/failover')
  @HttpCode(202)
  async failOver(@Param('partition') which: string, @Query() query: Record<string, unknown>): Promise<PartitionReply> {
    const { node = '' } = validated(FailoverQuery, query);
    if (!PARTITION.test(which)) throw failure('INVALID_REQUEST', `partition is "${which}"; allowed: its number`);
    const partition = Number(which);
    await this.commands.change([{ type: 'MovePrimary', partition, target: node }]);
    const { routing } = this.options.gateway;
    if (routing === undefined) throw failure('CLUSTER_DOWN', 'this gateway has no cluster table yet');
    return partitionReplies(routing)[partition];
  }

  @Post('rebalance')
  @HttpCode(202)
  async rebalance(): Promise<MovesReply> {
    await this.commands.change([{ type: 'Rebalance' }]);
    return this.moves();
  }

  @Delete('rebalance')
  @HttpCode(204)
  async stopRebalancing(): Promise<void> {
    await this.commands.change([{ type: 'CancelMoves', nodeId: '' }]);
  }

  @Get('moves')
  moves(): MovesReply {
    const { view } = this.options.gateway;
    const donePercent = view.rebalancePercent();
    return { moves: view.moves().map(moveReply), ...(donePercent !== undefined && { done_percent: donePercent }) };
  }

  @Post('repair')
  @HttpCode(202)
  async repair(@Query() query: Record<string, unknown>): Promise<RepairsReply> {
    const { store } = validated(RepairQuery, query);
    return this.repairsReply(store === undefined ? 'all' : this.commands.store(store).id);
  }

  @Get('repair')
  repairs(): Promise<RepairsReply> {
    return this.repairsReply('nothing');
  }

  @Get('events')
  async events(@Query() query: Record<string, unknown>): Promise<EventsReply> {
    const { since = '0', limit, type } = validated(EventsQuery, query);
    const count = limit === undefined ? REST_BOUNDS.listedEvents : Number(limit);
    const kinds = type === undefined ? [] : [...new Set(type.split(','))];
    const request = { since: Number(since), limit: Math.min(count, CLUSTER_LIMITS.maxListedEvents), kinds };
    return eventsReply(await this.commands.events(request));
  }

  private async repairsReply(begin: RepairAsked['begin']): Promise<RepairsReply> {
    const nodes = await this.commands.repairs(begin);
    const stores = this.options.gateway.stores();
    return { nodes: nodes.map((node) => repairReply(node, stores)) };
  }

  private node(nodeId: string): NodeReply {
    const { routing, view } = this.options.gateway;
    if (routing === undefined) throw failure('CLUSTER_DOWN', 'this gateway has no cluster table yet');
    const reply = nodeReply(view, routing, nodeId);
    if (reply === undefined) throw failure('UNKNOWN_NODE', `the node "${nodeId}" has been forgotten meanwhile`);
    return reply;
  }
}
