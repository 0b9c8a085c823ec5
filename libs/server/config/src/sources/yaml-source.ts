/** Flattens the settings of a YAML file to paths. Any key that is not in the schema is an error. */
import { notAllowed } from '../schema/config-error.js';
import { HyperCacheConfig } from '../sections/hypercache-config.js';
import { SourceBuilder, type Source } from './layer.js';
import { HIDDEN, holdsSecrets, shownKey } from '../schema/secrets.js';
import { sectionsOf, settingsOf, type SectionClass } from '../schema/setting.js';
import { suggestionText } from '../schema/suggestion.js';
import { isTree, readYamlValues } from './yaml-values.js';

export function readYamlSource(text: string, file: string): Source {
  const { value, origins, errors, warnings } = readYamlValues(text, file);
  const collector = new LayerCollector(origins, file);
  collector.errors.push(...errors);
  collector.warnings.push(...warnings);
  if (isTree(value)) collector.collect(value, HyperCacheConfig, '');
  else if (value !== undefined && value !== null)
    collector.errors.push(`${file}: the file must be a mapping of sections`);
  return collector;
}

/** Reads an object that has the structure of the file. */
export function readTreeSource(tree: Readonly<Record<string, unknown>>, origin: string): Source {
  const collector = new LayerCollector(new Map(), origin);
  collector.collect(tree, HyperCacheConfig, '');
  return collector;
}

class LayerCollector extends SourceBuilder {
  constructor(
    private readonly origins: ReadonlyMap<string, string>,
    private readonly file: string,
  ) {
    super();
  }

  collect(tree: Readonly<Record<string, unknown>>, type: SectionClass, prefix: string): void {
    const sections = sectionsOf(type);
    const settings = settingsOf(type);
    for (const [key, value] of Object.entries(tree)) {
      const path = prefix + key;
      const origin = this.origins.get(path) ?? this.file;
      const section = sections.find((row) => row.key === key);
      const setting = settings.find((row) => row.key === key);
      if (section !== undefined) {
        if (value === null) continue;
        const shown = holdsSecrets(section.type) ? HIDDEN : value;
        if (isTree(value)) this.collect(value, section.type, `${path}.`);
        else this.errors.push(notAllowed(path, shown, 'a mapping of settings', origin));
      } else if (setting !== undefined) {
        if (value === null) continue;
        const isList = setting.element !== undefined;
        this.layer.set(path, { value, origin, ...(isList ? { innerOrigins: this.origins } : {}) });
      } else {
        const known = [...sections, ...settings].map((row) => row.key);
        const advice = nestingText(key, type) ?? suggestionText(key, known);
        this.errors.push(`${prefix}${shownKey(key, value, type)}: no such setting${advice} (${origin})`);
      }
    }
  }
}

/**
 * Explains the nesting if a whole path such as `memory.node_limit` is used as one key, which works everywhere but in
 * YAML. Undefined if no setting has that path.
 */
function nestingText(key: string, type: SectionClass): string | undefined {
  const keys = key.split('.');
  let inner: SectionClass | undefined = type;
  for (const name of keys.slice(0, -1)) {
    inner = sectionsOf(inner).find((section) => section.key === name)?.type;
    if (inner === undefined) return undefined;
  }
  const isKnown =
    keys.length > 1 && [...sectionsOf(inner), ...settingsOf(inner)].some((row) => row.key === keys.at(-1));
  return isKnown ? `; nest it: ${keys.map((name) => `"${name}:"`).join(', below it ')}` : undefined;
}
