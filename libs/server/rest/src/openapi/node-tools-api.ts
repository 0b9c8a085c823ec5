/** Describes the routes of the developer tools. */
import { ApiOperation, ApiParam, ApiTags } from '@nestjs/swagger';
import { NodeToolsController } from '../diagnostics/node-tools-controller.js';
import { DEFAULT_PROFILE_SECONDS, MAX_PROFILE_SECONDS, PROFILE_TYPES, SELF_NODE } from '../diagnostics/node-tools.js';
import { commonHeaders, countQuery, describe, flagQuery, jsonResponse, problemResponses, query } from './describe.js';
import type { ProblemExample } from './describe.js';

const PROBLEMS: readonly ProblemExample[] = [
  ['UNKNOWN_NODE', 'there is no node "storage-9"; nodes: storage-1, storage-2'],
  ['CLUSTER_DOWN', '"storage-1" is down, or runs a release without developer tools'],
  ['TIMEOUT', '"storage-1" did not reply within 10 s'],
];

function nodeOperation(operationId: string, summary: string, description: string): MethodDecorator[] {
  return [
    ApiTags('cluster'),
    ApiOperation({ operationId, summary, description }),
    ApiParam({ name: 'node', description: `A node id, or \`${SELF_NODE}\` for this gateway.`, example: 'storage-1' }),
    ...commonHeaders(),
  ];
}

export function describeNodeTools(): void {
  describe(
    NodeToolsController,
    'state',
    ...nodeOperation(
      'getNodeState',
      'Show the state of a node',
      "The node's own view. Its fields may change in any release.",
    ),
    jsonResponse(200, 'The state', 'NodeState', { node: 'storage-1', role: 'storage-node' }),
    ...problemResponses(...PROBLEMS),
  );
  describe(
    NodeToolsController,
    'profile',
    ...nodeOperation(
      'profileNode',
      'Record a profile of a node',
      'Needs `debug.performance_profiling`. Replies when the recording ends.',
    ),
    query('type', 'What to sample.', { type: 'string', enum: [...PROFILE_TYPES], default: 'cpu' }, 'cpu'),
    countQuery('seconds', 'The duration.', MAX_PROFILE_SECONDS, DEFAULT_PROFILE_SECONDS),
    flagQuery('force', 'Profile a storage node even if the pause could outlast its leases.', false),
    jsonResponse(200, 'The profile', 'Profile', { nodes: [], startTime: 0, endTime: 0, samples: [], timeDeltas: [] }),
    ...problemResponses(
      ['INVALID_REQUEST', `seconds is "0"; allowed: an integer from 1 to ${MAX_PROFILE_SECONDS}`],
      ['CONFLICT', 'another profile is being recorded on this node'],
      ...PROBLEMS,
    ),
  );
}
