/** Generates the configuration reference and the default YAML file from the schema. */
import { COMMON_SETTINGS } from './common-settings.js';
import { REDIS_DIRECTIVES, SYNTAX } from './reference-prose.js';
import { SECTIONS, SETTINGS, type SectionRow, type SettingRow } from '../schema/schema.js';
import { sectionsOf, settingsOf, type SectionClass, type Setting } from '../schema/setting.js';
import { settingText } from '../schema/setting-text.js';

/** Formats the default for the documentation, with code in backticks. */
export function defaultText(row: SettingRow): string {
  return row.setting.notes.defaultText ?? `\`${settingText(row.setting, row.defaultValue)}\``;
}

const INTRODUCTION = `# Configuration

Generated from the schema in \`libs/server/config\` by \`npm run docs\`.

Every service reads the same settings. Later sources override earlier ones: defaults, a file, environment variables, flags.
The file is YAML or a [redis.conf](#redis-directives). It is named by the first argument, \`--config\` or \`HC_CONFIG\`; otherwise it
is \`configs/hypercache.yaml\`, if that exists. An empty variable counts as unset.

If settings are invalid, the service prints one line per error to stderr, with the path, the value and the allowed values, and
exits with code 1. Secrets are never printed. \`hypercache config check [FILE]\` validates a file without the environment; if there
is no file, it validates the defaults and the environment.

A setting marked "run time" can be [changed on all nodes without a restart](#changes-at-run-time).

If \`HC_READY_FILE\` is set, the service writes its role, node id, process id and ports to that file as JSON once it is ready.
The images set \`HC_IMAGE\`, and Compose passes on \`HC_BIND\`. They decide the default of [protected mode](../operations/security.md#protected-mode).
`;

const RUN_TIME = `## Changes at run time

Send \`CONFIG SET <setting> <value> [<setting> <value> …]\` or \`PATCH /api/v1/config\` to any gateway. Either all the given
settings change or none does. The command returns once that gateway has applied the change, and the other nodes follow with the
next cluster table. The change overrides the file, the environment and flags, and survives restarts.

The later change wins. A node that starts with a new value for a setting uses that value and logs a warning, until the next \`CONFIG SET\`
of the setting. Other nodes keep the change, and so does a node that starts without any value. A gateway's value counts as new if
it differs from that of the gateway that made the change.

\`\`\`sh
redis-cli CONFIG SET logging.level DEBUG limits.request_timeout_ms 500
redis-cli CONFIG GET 'logging.*'
redis-cli CONFIG SET logging.level default limits.request_timeout_ms default
curl -X PATCH localhost:8080/api/v1/config -H 'content-type: application/json' -d '{"memory.pressure.evict_percent": 92}'
\`\`\`

The value \`default\` (\`null\` in REST) removes the override. It does not work for \`maxmemory\` and \`maxmemory-policy\`, because
stores do not remember earlier values. It is also rejected if the gateway started with the same value, as after
\`CONFIG REWRITE\` and a restart; the error then names the built-in default, which you can set explicitly.

The Redis names \`maxclients\`, \`timeout\`, \`tcp-keepalive\` and \`loglevel\` are aliases of settings. \`maxmemory\` and
\`maxmemory-policy\` apply to the store \`default\` on each storage node. \`port\` and a few others are read-only.
\`appendonly\` and \`save\` accept only the value that is in effect.

A node skips and logs a change that contradicts its own settings or comes from a later release.

\`CONFIG REWRITE\` writes the overrides to the gateway's file and keeps its comments, encoding and line ends. In a redis.conf, a
setting that no Redis directive can express is written under its own path. It never writes a secret, and fails if there is no file. It never
changes the bundled \`configs/hypercache.yaml\`: it writes a copy to the gateway's data folder instead
(\`data/standalone/hypercache.yaml\` after \`npm start\`), for use with \`--config\`. Stores are not written, because the
coordinators keep them; only the \`maxmemory\` and \`maxmemory-policy\` lines of a redis.conf are updated.
`;

/** Renders docs/reference/configuration.md. */
export function renderConfigurationReference(): string {
  return [
    INTRODUCTION,
    renderCommonSettings(),
    SYNTAX,
    ...SECTIONS.map(renderSection),
    REDIS_DIRECTIVES,
    RUN_TIME,
  ].join('\n');
}

const SETTINGS_HEAD = [
  '| setting | meaning | allowed | default | run time | environment | flag |',
  '|---|---|---|---|---|---|---|',
];

const isCommon = (row: SettingRow): boolean => COMMON_SETTINGS.includes(row.path);

function renderCommonSettings(): string {
  const rows = COMMON_SETTINGS.flatMap((path) => SETTINGS.filter((row) => row.path === path));
  const lead = 'Most deployments need only these, and perhaps [stores](#stores) and [users](#security).';
  return ['## Common settings', '', lead, '', ...SETTINGS_HEAD, ...rows.map(renderRow), ''].join('\n');
}

function renderSection(section: SectionRow): string {
  if (section.settings.length === 0) return '';
  const title = section.path === '' ? section.settings[0].path : section.path;
  const lines = [`## \`${title}\``, '', ...(section.doc === '' ? [] : [`${section.doc}.`, ''])];
  const common = section.settings.filter(isCommon).map(({ setting }) => `\`${setting.key}\``);
  const others = section.settings.filter((row) => !isCommon(row));
  if (common.length > 0) lines.push(`Under [common settings](#common-settings): ${common.join(', ')}.`, '');
  if (others.length > 0) lines.push(...SETTINGS_HEAD, ...others.map(renderRow), '');
  for (const { path, setting } of section.settings) {
    if (setting.element !== undefined) lines.push(...ELEMENT_HEAD, ...elementRows(`${path}[]`, setting.element), '');
  }
  return lines.join('\n');
}

function renderRow(row: SettingRow): string {
  const variables = [...row.variables, ...row.fileVariables].map((name) => `\`${name}\``).join(', ');
  const { allowed, notes } = row.setting;
  const runtime = notes.runtime === true ? 'yes' : '';
  return tableRow([`\`${row.path}\``, notes.doc, allowed, defaultText(row), runtime, variables, `\`--${row.flag}\``]);
}

const ELEMENT_HEAD = ['Each element:', '', '| setting | meaning | allowed | default |', '|---|---|---|---|'];

/** Returns the rows for the settings of a list's elements, including nested sections and lists. */
function elementRows(path: string, type: SectionClass): string[] {
  const defaults = new type();
  const own = settingsOf(type).flatMap((setting) => {
    const { notes, allowed, element } = setting;
    const at = `${path}.${setting.key}`;
    const text = notes.defaultText ?? `\`${settingText(setting, Reflect.get(defaults, setting.property))}\``;
    const row = tableRow([`\`${at}\``, notes.doc, allowed, text]);
    return element === undefined ? [row] : [row, ...elementRows(`${at}[]`, element)];
  });
  return [...own, ...sectionsOf(type).flatMap((section) => elementRows(`${path}.${section.key}`, section.type))];
}

function tableRow(cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
}

const FILE_HEAD = `# HyperCache's settings with their defaults, generated from the schema in libs/server/config.
# Environment variables (HC_<SECTION>_<KEY>) and flags override this file; see docs/reference/configuration.md.
# Settings that are commented out have no fixed default.
`;

/** Renders configs/hypercache.yaml. */
export function renderDefaultFile(): string {
  const lines: string[] = [FILE_HEAD.trimEnd()];
  for (const section of SECTIONS) {
    const depth = section.path === '' ? 0 : section.path.split('.').length;
    if (section.path !== '') {
      if (depth === 1) lines.push('');
      lines.push(`${'  '.repeat(depth - 1)}${section.path.split('.').at(-1)}: # ${section.doc}`);
    }
    for (const row of section.settings) lines.push(...yamlLines(row, '  '.repeat(depth)));
  }
  return `${lines.join('\n')}\n`;
}

function yamlLines(row: SettingRow, indent: string): string[] {
  const { element, key, notes } = row.setting;
  if (element === undefined || !Array.isArray(row.defaultValue) || row.defaultValue.length === 0) {
    return [settingLine(row.setting, row.defaultValue, indent)];
  }
  const items = row.defaultValue.flatMap((item: object) => {
    const [first, ...others] = elementLines(element, item, `${indent}    `);
    return [`${indent}  - ${first.trimStart()}`, ...others];
  });
  return ['', `${indent}${key}: # ${plain(notes.doc)}`, ...items];
}

function elementLines(type: SectionClass, item: object, indent: string): string[] {
  const own = settingsOf(type).map((setting) => settingLine(setting, Reflect.get(item, setting.property), indent));
  const inner = sectionsOf(type).flatMap((section) => [
    `${indent}${section.key}: # ${plain(section.doc)}`,
    ...elementLines(section.type, Reflect.get(item, section.property) as object, `${indent}  `),
  ]);
  return [...own, ...inner];
}

/** The line is commented out if the default is not a fixed value. */
function settingLine(setting: Setting, value: unknown, indent: string): string {
  const { doc, defaultText: text } = setting.notes;
  const line = `${setting.key}:${value === undefined ? '' : ` ${yamlValue(setting, value)}`} # ${plain(doc)}`;
  return text === undefined ? indent + line : `${indent}# ${line} Default: ${plain(text)}.`;
}

function plain(text: string): string {
  return text.replaceAll('`', '');
}

function yamlValue(setting: Setting, value: unknown): string {
  if (value === '') return "''";
  if (Array.isArray(value) && setting.element === undefined) return `[${settingText(setting, value)}]`;
  return typeof value === 'object' && !Array.isArray(value) ? JSON.stringify(value) : settingText(setting, value);
}
