import type { Denial } from '#libs/commands';
import type { GatewayBase } from '../../context/gateway-base.js';
import type { GatewayDiagnostics } from '../../diagnostics/gateway-diagnostics.js';
import type { NearFilters } from '../../near-filter/near-filters.js';
import type { PubSub } from '../../pubsub/pubsub.js';
import type { CommandSplitter } from '../../routing/command-splitter.js';
import type { OperationRouter } from '../../routing/operation-router.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { CrossPartition } from '../commit/cross-partition.js';
import type { ScriptLinks } from './script-links.js';

/** The components that the stages of a job use. */
export interface JobParts extends Pick<GatewayBase, 'statistics' | 'clock' | 'timers' | 'turn'> {
  readonly router: OperationRouter;
  readonly splitter: CommandSplitter;
  readonly near: NearFilters;
  readonly pubsub: PubSub;
  readonly diagnostics: GatewayDiagnostics;
  readonly crossPartition: CrossPartition;
  readonly scriptLinks: ScriptLinks;
  /** ACL rules refused a command inside a script. */
  onScriptDenial(session: GatewaySession, denial: Denial): void;
}
