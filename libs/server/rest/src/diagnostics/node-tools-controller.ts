/** The routes behind `hypercache inspect node` and `hypercache profile`. */
import { Controller, Get, HttpCode, Inject, Param, Post, Query, StreamableFile } from '@nestjs/common';
import { IsIn, IsOptional } from '#libs/server/validation';
import {
  DEFAULT_PROFILE_SECONDS,
  MAX_PROFILE_SECONDS,
  PROFILE_TYPES,
  type ProfileType,
  type ToolRequest,
} from './node-tools.js';
import { failure } from '../problems/problem.js';
import { API_PREFIX, REST_OPTIONS, type RestOptions } from '../rest-options.js';
import { validated } from '../http/validation.js';
import { QueryFlag } from '../http/optional-fields.js';

const PROBLEM_CODES = {
  refused: 'CONFLICT',
  'unknown-node': 'UNKNOWN_NODE',
  unavailable: 'CLUSTER_DOWN',
  timeout: 'TIMEOUT',
} as const;

const DURATIONS = Array.from({ length: MAX_PROFILE_SECONDS }, (_, index) => String(index + 1));

class ProfileQuery {
  @IsOptional()
  @IsIn([...PROFILE_TYPES], { message: PROFILE_TYPES.join(', ') })
  type?: ProfileType;

  @IsOptional()
  @IsIn(DURATIONS, { message: `an integer from 1 to ${MAX_PROFILE_SECONDS}` })
  seconds?: string;

  @QueryFlag()
  force?: string;
}

@Controller(`${API_PREFIX}/cluster/nodes`)
export class NodeToolsController {
  constructor(@Inject(REST_OPTIONS) private readonly options: RestOptions) {}

  @Get(':node/state')
  state(@Param('node') nodeId: string): Promise<StreamableFile> {
    return this.run(nodeId, { tool: 'state' });
  }

  @Post(':node/profile')
  @HttpCode(200)
  profile(@Param('node') nodeId: string, @Query() query: Record<string, unknown>): Promise<StreamableFile> {
    const { type = 'cpu', seconds = DEFAULT_PROFILE_SECONDS, force } = validated(ProfileQuery, query);
    return this.run(nodeId, { tool: type, seconds: Number(seconds), force: force === 'true' });
  }

  /** Passes the node's JSON on without parsing it, because a profile can have megabytes. */
  private async run(nodeId: string, request: ToolRequest): Promise<StreamableFile> {
    const outcome = await this.options.runTool(nodeId, request);
    if (!outcome.ok) throw failure(PROBLEM_CODES[outcome.code], outcome.reason);
    return new StreamableFile(outcome.json, { type: 'application/json; charset=utf-8', length: outcome.json.length });
  }
}
