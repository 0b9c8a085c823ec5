import { latin1Bytes } from '#libs/foundation/kernel';
import { defineGatewayCommand } from '../table/define-command.js';
import { renderClusterInfo } from './cluster-info.js';
import { isRealCluster } from './cluster-mode.js';

/** CLUSTER HEALTH: CLUSTER INFO for operators, whatever `protocols.redis_mode` shows to programs. */
export const clusterHealth = defineGatewayCommand({
  id: 239,
  name: 'cluster|health',
  arity: 2,
  flags: ['stale'],
  group: 'cluster',
  since: 'hypercache',
  summary: 'Returns the fields of CLUSTER INFO, even if the cluster looks like a plain Redis.',
  complexity: 'O(1)',
  tips: ['nondeterministic_output'],
  run: (context) => {
    if (isRealCluster(context)) context.reply.verbatim('txt', latin1Bytes(renderClusterInfo(context)));
  },
});
