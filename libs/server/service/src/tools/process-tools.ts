import type { ClusterTable, MemberRole } from '#libs/control/cluster';
import type { ToolOutcome, ToolRequest } from '#libs/server/rest';

/** A host of this process. A standalone server has three. */
export interface InspectedHost {
  readonly role: MemberRole;
  table(): ClusterTable | undefined;
  /** Returns JSON-compatible data without values or secrets. */
  state(): object;
}

/** The developer tools of this process, as the other parts of a service use them. */
export interface ProcessTools {
  /** The cluster table, once a host of this process has one. */
  readonly table: ClusterTable | undefined;
  addHost(host: InspectedHost): void;
  /** Whether the id names this process or one of its members. */
  isSelf(nodeId: string): boolean;
  run(request: ToolRequest): Promise<ToolOutcome>;
}
