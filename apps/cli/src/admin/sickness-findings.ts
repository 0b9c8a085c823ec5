/** The findings about storage nodes that are slow or whose disks hang, and about why they keep their primaries. */
import { busyWorkOf, type ClusterState, isRunning, type Member, namesIn, pairsIn } from './cluster-state.js';
import type { Finding } from './finding.js';
import { RUNBOOKS } from './runbooks.js';
import type { Store } from './stores.js';

interface Text {
  readonly text: string;
  readonly action: string;
}

const CAUSES: Readonly<Record<string, Text | undefined>> = {
  'hung-disk': { text: 'a disk that does not respond', action: 'Check its disk.' },
  'overdue-sync': { text: 'overdue syncs', action: 'Check its disk.' },
  'slow-disk': { text: 'a slow disk', action: 'Check its disk, and the I/O limits of its volume.' },
  'slow-processor': { text: 'stalls of its process', action: 'Check its CPU limit and the other load on its machine.' },
  'slow-link': { text: 'a slow network link', action: 'Check its connection to NATS.' },
};

/** An overworked node's machine may be healthy. */
const OBSTACLES: Readonly<Record<string, (Text & { readonly isOverworked?: true }) | undefined>> = {
  disabled: { text: 'cluster.demote_slow_nodes is off', action: '"hypercache failover" moves primaries manually.' },
  unreplicated: { text: 'a store has only one replica', action: 'Give every store three replicas, or drain the node.' },
  'no-majority': {
    text: 'their healthy owners are no majority',
    action: 'Restore the other nodes, and give every store three replicas.',
  },
  load: {
    text: 'it has more work than its peers, which would follow them',
    action: 'Look for a hot key, a busy TOGETHER prefix, or long commands in SLOWLOG GET.',
    isOverworked: true,
  },
  moves: { text: 'it is receiving partitions', action: 'Wait for the moves.', isOverworked: true },
};

const SCRIPT_SYMPTOMS = ['node-slow', 'replica-lagging'];

export function* sicknessFindings(state: ClusterState, stores: readonly Store[]): Iterable<Finding> {
  const causes = pairsIn(state.info['sick_nodes']);
  for (const member of state.members.filter(({ role }) => role === 'storage-node')) {
    if (member.sync_overdue === true) yield overdueSync(member);
    const cause = causes.get(member.id);
    const isSlow = isRunning(member) && namesIn(state.info['slow_nodes']).includes(member.id);
    if (cause !== undefined) yield sickNode(member, cause, state, isSlow);
    else if (isSlow) yield slowNode(member, state, stores);
  }
}

/** Names the long scripts, in place of the slowness that they cause. A fault of a disk or link is still reported. */
export function withLongScripts(
  findings: readonly Finding[],
  { info }: ClusterState,
  ownInfo: string,
): readonly Finding[] {
  return [...pairsIn(/^long_scripts:(.*)$/m.exec(ownInfo)?.[1])].reduce((all, [node, encoded]) => {
    const [name, ...user] = Buffer.from(decodeURIComponent(encoded), 'latin1').toString().split(' ');
    const hasFault = (pairsIn(info['sick_nodes']).get(node) ?? 'slow-processor') !== 'slow-processor';
    const others = all.filter((each) => hasFault || each.node !== node || !SCRIPT_SYMPTOMS.includes(each.code));
    const caller = user.join('') === '' ? '' : ` of the user ${JSON.stringify(user.join(' '))}`;
    const problem = `The script ${JSON.stringify(name)}${caller} has just held ${node} for a second or more.`;
    const action = 'Stop it with SCRIPT KILL or FUNCTION KILL if it still runs. Split its work into shorter calls.';
    const severity = others.length < all.length ? 'warning' : 'notice';
    return [...others, { severity, code: 'long-script', node, problem, action, runbook: RUNBOOKS.busyNode } as const];
  }, findings);
}

/** Whether a request to all storage nodes may have to wait for one of them. */
export function mayStallRequests(state: ClusterState): boolean {
  const causes = pairsIn(state.info['sick_nodes']);
  const waitsForDisk = (member: Member): boolean =>
    member.sync_overdue === true || causes.get(member.id) === 'hung-disk';
  return busyWorkOf(state).size > 0 || state.members.some((member) => member.primaries > 0 && waitsForDisk(member));
}

function overdueSync({ id: node }: Member): Finding {
  return {
    severity: 'warning',
    code: 'sync-overdue',
    node,
    problem: `A sync of the log of ${node} is overdue, so its disk may lack every write since that sync began.`,
    action: 'Check its disk. Do not reboot its machine unless other replicas have its data.',
    runbook: RUNBOOKS.overdueSync,
  };
}

function sickNode({ id: node }: Member, causeName: string, { info }: ClusterState, isSlow: boolean): Finding {
  const cause = CAUSES[causeName] ?? { text: causeName, action: 'Check its CPU, disk and network.' };
  const obstacle = OBSTACLES[pairsIn(info['demotion_obstacles']).get(node) ?? ''];
  const kept = obstacle === undefined ? '' : ` It keeps primaries, because ${obstacle.text}.`;
  const common = { severity: 'warning', node, runbook: RUNBOOKS.sickNode } as const;
  if (namesIn(info['demoted_nodes']).includes(node)) {
    const action = `${cause.action} ${obstacle?.action ?? 'Its primaries return once it has been well for a while.'}`;
    return { ...common, code: 'node-demoted', problem: `${node} was demoted for ${cause.text}.${kept}`, action };
  }
  const problem = `${node} is slowed down by ${cause.text}.${kept}`;
  if (obstacle?.isOverworked === true) {
    const kind = isSlow ? { code: 'node-slow' } : ({ code: 'node-overworked', severity: 'notice' } as const);
    return { ...common, ...kind, problem, action: obstacle.action };
  }
  return { ...common, code: 'node-slow', problem, action: `${cause.action} ${obstacle?.action ?? ''}`.trim() };
}

/** The gateway finds the node slow, but the coordinators do not. */
function slowNode({ id: node }: Member, { info }: ClusterState, stores: readonly Store[]): Finding {
  const single = stores.find(({ replicas }) => replicas === 1);
  const reason =
    single === undefined
      ? 'the coordinators have not found its disk, processor or link much slower than those of its peers'
      : `the store ${String(single['name'])} has only one replica`;
  return {
    severity: 'warning',
    code: 'node-slow',
    node,
    problem: `${node} replies slowly.${info['sick_nodes'] === undefined ? '' : ` It is not demoted, because ${reason}.`}`,
    action: `Check its load, CPU, disk and network. "hypercache failover ${node}" moves its primaries meanwhile.`,
    runbook: RUNBOOKS.slowNode,
  };
}
