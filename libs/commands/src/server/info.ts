import { utf8Bytes } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { modeShownTo } from '../cluster/cluster-mode.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import type { InfoViewer, ServerInfo } from '../context/gateway-services.js';
import { argumentText } from '../arguments/request.js';

/** INFO [section…]: `field:value` lines under a title per section; unknown sections are left out. */
export const info = defineGatewayCommand({
  id: 120,
  name: 'info',
  arity: -1,
  flags: ['loading', 'stale'],
  group: 'server',
  since: '1.0.0',
  summary: 'Returns information and statistics about the server.',
  complexity: 'O(N) where N is the number of storage nodes.',
  arguments: [{ name: 'section', type: 'string', optional: true, multiple: true }],
  categories: ['dangerous'],
  tips: ['nondeterministic_output'],
  run,
});

const MAX_SECTION_ARGUMENTS = 64;

function run(context: GatewayContext<'info' | 'currentInfo'>): void {
  const { reply, request, services } = context;
  const names: string[] = [];
  for (let i = 1; i < Math.min(request.count, MAX_SECTION_ARGUMENTS + 1); i++) {
    names.push(argumentText(request, i).toLowerCase());
  }
  const sections = selectSections(services.info, names);
  const viewer = { mode: modeShownTo(context), ownStore: context.session.ownStore };
  if (context.cluster.tableVersion === 0) return reply.verbatim('txt', utf8Bytes(startingInfo(services.info, viewer)));
  const answer = (writer: ReplyWriter, source: ServerInfo): void =>
    writer.verbatim('txt', utf8Bytes(sections.map((section) => renderSection(source, section, viewer)).join('\r\n')));
  if (!sections.some((section) => services.info.storageSections.includes(section))) return answer(reply, services.info);
  context.proceed('server', function* () {
    const current = yield* services.currentInfo(sections, viewer.ownStore);
    return (later) => answer(later, current);
  });
}

/** Without the cluster table, the gateway does not know who may read more than what clients need to recognize it and wait. */
function startingInfo(source: ServerInfo, viewer: InfoViewer): string {
  const identity = source.render('server', viewer).filter(([field]) => /_(?:version|mode)$/.test(field));
  return `# Server\r\n${identity.map(([field, value]) => `${field}:${value}\r\n`).join('')}\r\n# Persistence\r\nloading:1\r\n`;
}

/** Returns the named sections in the server's order. `default`, `all` and `everything` each select several. */
function selectSections(source: ServerInfo, names: readonly string[]): readonly string[] {
  const wanted = new Set(names);
  const everything = wanted.has('all') || wanted.has('everything');
  const defaults = new Set(wanted.size === 0 || wanted.has('default') ? source.defaultSections : []);
  return source.sections.filter((section) => everything || defaults.has(section) || wanted.has(section.toLowerCase()));
}

function renderSection(source: ServerInfo, section: string, viewer: InfoViewer): string {
  const title = section.charAt(0).toUpperCase() + section.slice(1);
  const lines = source.render(section, viewer).map(([field, value]) => `${field}:${value}\r\n`);
  return `# ${title}\r\n${lines.join('')}`;
}
