/** The routes behind `hypercache inspect node` and `hypercache profile`. */
import { Controller, Get, HttpCode, Inject, Param, Post, Query, StreamableFile } from '@nestjs/common';
import { DEFAULT_PROFILE_SECONDS, MAX_PROFILE_SECONDS, PROFILE_TYPES, type ToolRequest } from './node-tools.js';
import { failure } from '../problems/problem.js';
import { API_PREFIX, REST_OPTIONS, type RestOptions } from '../rest-options.js';
import { allowing, validated } from '../http/validation.js';
import { query, queryCount, queryFlag } from '../http/query-fields.js';
import { choice, having } from '../http/schema.js';

const PROBLEM_CODES = {
  refused: 'CONFLICT',
  'unknown-node': 'UNKNOWN_NODE',
  unavailable: 'CLUSTER_DOWN',
  timeout: 'TIMEOUT',
} as const;

export const ProfileQuery = query({
  type: allowing(PROFILE_TYPES.join(', '), having(choice(PROFILE_TYPES, 'What to sample.'), { default: 'cpu' })),
  seconds: queryCount('The duration.', MAX_PROFILE_SECONDS, { default: DEFAULT_PROFILE_SECONDS }),
  force: queryFlag('Profile a storage node even if the pause could outlast its leases.'),
});

@Controller(`${API_PREFIX}/cluster/nodes`)
export class NodeToolsController {
  constructor(@Inject(REST_OPTIONS) private readonly options: RestOptions) {}

  @Get(':node/state')
  state(@Param('node') nodeId: string): Promise<StreamableFile> {
    return this.run(nodeId, { tool: 'state' });
  }

  @Post(':node/profile')
  @HttpCode(200)
  profile(@Param('node') nodeId: string, @Query() given: Record<string, unknown>): Promise<StreamableFile> {
    const { type = 'cpu', seconds = DEFAULT_PROFILE_SECONDS, force } = validated(ProfileQuery, given);
    return this.run(nodeId, { tool: type, seconds: Number(seconds), force: force === 'true' });
  }

  /** Passes the node's JSON on without parsing it, because a profile can have megabytes. */
  private async run(nodeId: string, request: ToolRequest): Promise<StreamableFile> {
    const outcome = await this.options.runTool(nodeId, request);
    if (!outcome.ok) throw failure(PROBLEM_CODES[outcome.code], outcome.reason);
    return new StreamableFile(outcome.json, { type: 'application/json; charset=utf-8', length: outcome.json.length });
  }
}
