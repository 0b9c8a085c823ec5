import { Controller, Get, Inject, Req } from '@nestjs/common';
import { callerOf } from '../access/authorize.js';
import type { RestRequest } from '../http/request-context.js';
import { failure } from '../problems/problem.js';
import { API_PREFIX, REST_OPTIONS, type RestOptions } from '../rest-options.js';
import { ringReply } from './ring-reply.js';
import type { Static } from '../http/schema.js';
import { clusterReply, leaderReply, partitionReplies } from './cluster-replies.js';
import type { ClusterReply, LeaderReply, PartitionsReply, RingReply } from './cluster-schemas.js';

const NO_TABLE = 'this gateway has no partition table yet';

/** The cluster as this gateway sees it. */
@Controller(`${API_PREFIX}/cluster`)
export class ClusterController {
  constructor(@Inject(REST_OPTIONS) private readonly options: RestOptions) {}

  @Get()
  cluster(@Req() request: RestRequest): ClusterReply {
    const { view, routing } = this.options.gateway;
    const reply = clusterReply(view, routing);
    return { ...reply, refused_stores: reply.refused_stores.filter((name) => callerOf(request).allowsStore(name)) };
  }

  @Get('leader')
  leader(): LeaderReply {
    return leaderReply(this.options.gateway.view);
  }

  @Get('ring')
  ring(): RingReply {
    const { view } = this.options.gateway;
    const report = view.ring();
    if (report === undefined) throw failure('CLUSTER_DOWN', NO_TABLE);
    return ringReply(report, view.rebalancePercent());
  }

  @Get('partitions')
  partitions(): Static<typeof PartitionsReply> {
    const { routing } = this.options.gateway;
    if (routing === undefined) throw failure('CLUSTER_DOWN', NO_TABLE);
    return { table_version: routing.tableVersion, partitions: partitionReplies(routing) };
  }
}
