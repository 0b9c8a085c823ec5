/**
 * Settings from environment variables: `HC_<SECTION>_<KEY>` for each, and short names for the frequent ones. A secret can
 * also come from the file that `<variable>_FILE` names.
 */
import { readFileText } from './file-text.js';
import { SourceBuilder, type Source } from './layer.js';
import { otelVariableWarning } from './otel-variables.js';
import { SETTINGS, type SettingRow } from '../schema/schema.js';
import { suggestionText } from '../schema/suggestion.js';
import { reasonOf } from './system-error.js';
import { addText } from './text-value.js';

export type Environment = Readonly<Record<string, string | undefined>>;

/** Variables that have the prefix of settings but are not settings. */
export const OTHER_VARIABLES: readonly string[] = ['HC_CONFIG', 'HC_READY_FILE', 'HC_IMAGE', 'HC_BIND'];

const KNOWN = [...SETTINGS.flatMap((row) => [...row.variables, ...row.fileVariables]), ...OTHER_VARIABLES];

/** Kubernetes sets these variables in every pod for each service of the namespace, such as one named `hc` or `hc-resp`. */
const LINK_NAME = /_SERVICE_(?:HOST|PORT(?:_\w+)?)$|_PORT_\d+_(?:TCP|UDP|SCTP)(?:_PROTO|_PORT|_ADDR)?$/;
const LINK_ADDRESS = /^(?:tcp|udp|sctp):\/\/\S+:\d+$/;

/** An empty variable counts as not set, because compose files write `${NAME:-}`. */
export function readEnvironment(environment: Environment): Source {
  const variables = new Map(
    Object.entries(environment).flatMap(([name, text = '']) => (isServiceLink(name, text) ? [] : [[name, text]])),
  );
  const source = new SourceBuilder();
  const isSet = (name: string): boolean => (variables.get(name) ?? '') !== '';
  for (const row of SETTINGS) {
    const direct = row.variables.filter(isSet).find((name) => {
      const warning = otelVariableWarning(row, name, variables.get(name) ?? '');
      if (warning !== undefined) source.warnings.push(warning);
      return warning === undefined;
    });
    const indirect = row.fileVariables.find(isSet);
    if (direct !== undefined && indirect !== undefined) {
      source.errors.push(`${row.path}: both ${direct} and ${indirect} are set; use one`);
    } else if (direct !== undefined) addText(source, row, variables.get(direct) ?? '', direct);
    else if (indirect !== undefined) addSecretFile(source, row, variables.get(indirect) ?? '', indirect);
  }
  // These are only warnings, because other programs may use the prefix too.
  for (const name of [...variables.keys()].filter((key) => key.startsWith('HC_') && !KNOWN.includes(key)).sort()) {
    source.warnings.push(`the environment variable ${name} is no setting${suggestionText(name, KNOWN)}`);
  }
  return source;
}

function isServiceLink(name: string, text: string): boolean {
  return name.endsWith('_PORT') && LINK_ADDRESS.test(text) ? true : LINK_NAME.test(name) && !KNOWN.includes(name);
}

/** Messages omit the file name, in case the variable holds the secret itself by mistake. */
function addSecretFile(source: SourceBuilder, row: SettingRow, file: string, variable: string): void {
  const refuse = (reason: string): void => void source.errors.push(`${row.path}: the file in ${variable} ${reason}`);
  let text: string;
  try {
    text = readFileText(file).text.replace(/(?<![\r\n])[\r\n]+$/, '');
  } catch (error) {
    return refuse(`cannot be read: ${reasonOf(error)}`);
  }
  const isTextList = Array.isArray(row.defaultValue) && row.setting.element === undefined;
  if (isTextList) text = text.replace(/\r?\n/g, ',');
  if ((isTextList ? /^[\s,]*$/ : /^\s*$/).test(text)) return refuse('is empty');
  addText(source, row, text, variable);
}
