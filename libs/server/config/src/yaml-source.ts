/** The settings of a YAML file, flattened to paths; everything that the schema does not know is an error. */
import { isAlias, isMap, isScalar, isSeq, LineCounter, parseDocument, visit } from 'yaml';
import type { Document, Node, YAMLError } from 'yaml';
import { notAllowed } from './config-error.js';
import { HyperCacheConfig } from './hypercache-config.js';
import type { Layer, LayerValue } from './layer.js';
import { sectionsOf, settingsOf, type SectionClass } from './setting.js';
import { suggestionText } from './suggestion.js';
import { reasonOf } from './system-error.js';

export interface YamlLayer {
  readonly layer: Layer;
  readonly errors: readonly string[];
}

/** Aliases that a file may expand to; more is refused, so that a small file cannot become a huge tree. */
const MAX_ALIASES = 100;
/** Mostly all follow from the first. */
const MAX_SYNTAX_ERRORS = 10;
/** The parser's code for a stack that is used up. */
const TOO_DEEP = 'RESOURCE_EXHAUSTION';
/** Its own texts are for those who call it. */
const TEXTS: Readonly<Partial<Record<YAMLError['code'], string>>> = {
  MULTIPLE_DOCS: 'a second YAML document begins here; use one',
  [TOO_DEEP]: 'lists or mappings lie too deep within each other',
};

export function readYamlLayer(text: string, file: string): YamlLayer {
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false });
  if (document.errors.length > 0) {
    // What follows from the end of the stack is no fault of the file's own.
    const found = document.errors.filter(({ code }, i) => i === 0 || code !== TOO_DEEP);
    const errors = found.slice(0, MAX_SYNTAX_ERRORS).map((error) => syntaxError(error, lines, file));
    if (found.length > errors.length) errors.push(`${file}: ${found.length - errors.length} more errors of syntax`);
    return { layer: new Map(), errors };
  }
  if (document.contents === null) return { layer: new Map(), errors: [] };
  if (!isMap(document.contents)) {
    return { layer: new Map(), errors: [`${file}: the file must be a mapping of sections`] };
  }
  const ofAliases = aliasErrors(document, lines, file);
  if (ofAliases.length > 0) return { layer: new Map(), errors: ofAliases };
  const collector = new LayerCollector(originsOf(document, lines, file), file);
  try {
    collector.collect(document.toJS({ maxAliasCount: MAX_ALIASES }), HyperCacheConfig, '');
  } catch (error) {
    collector.errors.push(`${file}: ${reasonOf(error)}`);
  }
  return collector;
}

export function isTree(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function syntaxError(error: YAMLError, lines: LineCounter, file: string): string {
  const { line, col } = lines.linePos(error.pos[0]);
  return `${file}:${line}:${col}: ${TEXTS[error.code] ?? error.message.split('\n')[0]}`;
}

/** Aliases that cannot be put in place: the parser leaves them to who reads the values, and has no lines then. */
function aliasErrors(document: Document, lines: LineCounter, file: string): string[] {
  const anchors = new Map<string, Node>();
  const errors: string[] = [];
  visit(document, {
    Node: (_, node) => {
      if (!isAlias(node)) {
        if (node.anchor !== undefined) anchors.set(node.anchor, node);
        return;
      }
      const { source: name, range } = node;
      const at = range?.[0] ?? 0;
      const meant = anchors.get(name);
      const isWithin = (meant?.range?.[1] ?? 0) > at;
      if (meant !== undefined && !isWithin) return;
      const { line, col } = lines.linePos(at);
      const why = isWithin ? 'what it is part of' : `nothing: no &${name} comes before it`;
      errors.push(`${file}:${line}:${col}: *${name} stands for ${why}`);
    },
  });
  return errors;
}

/** `file:line` of each key and each element of a list, by path. What an alias stands for has the line of the alias. */
function originsOf(document: Document, lines: LineCounter, file: string): ReadonlyMap<string, string> {
  const origins = new Map<string, string>();
  const note = (path: string, offset: number | undefined): void => {
    if (offset !== undefined) origins.set(path, `${file}:${lines.linePos(offset).line}`);
  };
  const walk = (node: unknown, path: string): void => {
    if (isMap(node)) {
      for (const { key, value } of node.items) {
        const name = String(isScalar(key) ? key.value : key);
        const inner = path === '' ? name : `${path}.${name}`;
        note(inner, isScalar(key) ? key.range?.[0] : undefined);
        walk(value, inner);
      }
    } else if (isSeq(node)) {
      node.items.forEach((item, i) => {
        const inner = `${path}[${i}]`;
        if (isMap(item) || isScalar(item) || isSeq(item)) note(inner, item.range?.[0]);
        walk(item, inner);
      });
    }
  };
  walk(document.contents, '');
  return origins;
}

class LayerCollector implements YamlLayer {
  readonly layer = new Map<string, LayerValue>();
  readonly errors: string[] = [];

  constructor(
    private readonly origins: ReadonlyMap<string, string>,
    private readonly file: string,
  ) {}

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
        if (isTree(value)) this.collect(value, section.type, `${path}.`);
        else this.errors.push(notAllowed(path, value, 'a mapping of settings', origin));
      } else if (setting !== undefined) {
        if (value === null) continue;
        const isList = setting.element !== undefined;
        this.layer.set(path, { value, origin, ...(isList ? { innerOrigins: this.origins } : {}) });
      } else {
        const known = [...sections, ...settings].map((row) => row.key);
        const advice = nestingText(key, type) ?? suggestionText(key, known);
        this.errors.push(`${path}: no such setting${advice} (${origin})`);
      }
    }
  }
}

/** For `memory.node_limit` as one key: that is the setting's name everywhere but in YAML. Undefined where none is called so. */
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
