// @ts-check
// V8 compiles a module's constants into the code that uses them. It does not do so for function declarations, or for bindings
// that are imported or exported, and loads and checks those on every use. This gives each of the project's own a local constant.
// Line numbers do not change, so the source maps stay valid.
import { dirname, join } from 'node:path';
import { MODULE_HEADER } from './restore-constants.mjs';

const DECLARATION = /^(const|function) (\w+)(?= = |\()/;
const IMPORT = /^import \{\n([^}]*)\} from "(\.[^"]*)";/gm;
const EXPORT = /^export \{\n([^}]*)\};/m;
const SPECIFIER = /^ {2}(\w+)(?: as (\w+))?(?=,?$)/gm;

/**
 * The bundler never makes chunks import each other in a cycle, so every import has its value when a chunk starts.
 *
 * @param {Map<string, string>} chunks the texts of a bundle's files, by path
 * @param {(path: string) => boolean} isOwn whether a bundled module belongs to the project
 * @returns {Map<string, string>}
 */
export function bindConstants(chunks, isOwn) {
  const bound = new Map([...chunks].map(([path, text]) => [path, bindExports(bindFunctions(text, isOwn))]));
  return new Map(
    [...bound].map(([path, { text }]) => [
      path,
      bindImports(text, (from) => bound.get(join(dirname(path), from))?.constants),
    ]),
  );
}

/** @typedef {{ text: string, constants: Set<string> }} Chunk */

/**
 * The constants precede the first module, because a function may be called above its declaration.
 *
 * @param {string} text
 * @param {(path: string) => boolean} isOwn
 * @returns {Chunk} with the names of all its own constants
 */
function bindFunctions(text, isOwn) {
  const constants = new Set();
  let bindings = '';
  let isInOwn = false;
  const lines = text.split('\n').map((line) => {
    const path = MODULE_HEADER.exec(line)?.[1];
    if (path !== undefined) isInOwn = isOwn(path);
    const declaration = isInOwn ? DECLARATION.exec(line) : null;
    if (declaration === null) return line;
    const [start, kind, name] = declaration;
    constants.add(name);
    if (kind === 'const') return line;
    bindings += `const ${name} = ${name}$; `;
    return `${start}$${line.slice(start.length)}`;
  });
  const first = lines.findIndex((line) => MODULE_HEADER.test(line));
  if (bindings !== '') lines[first] = bindings + lines[first];
  return { text: lines.join('\n'), constants };
}

/**
 * @param {Chunk} chunk
 * @returns {Chunk} with the names under which it exports constants
 */
function bindExports({ text, constants }) {
  const exported = new Set();
  const bound = text.replace(EXPORT, (statement) => {
    let bindings = '';
    const renamed = statement.replace(SPECIFIER, (specifier, name, alias = name) => {
      if (!constants.has(name)) return specifier;
      exported.add(alias);
      bindings += `const ${alias}$out = ${name}; `;
      return `  ${alias}$out as ${alias}`;
    });
    return bindings + renamed;
  });
  return { text: bound, constants: exported };
}

/**
 * @param {string} text
 * @param {(from: string) => Set<string> | undefined} constantsOf
 * @returns {string}
 */
function bindImports(text, constantsOf) {
  return text.replace(IMPORT, (statement, _specifiers, from) => {
    let bindings = '';
    const renamed = statement.replace(SPECIFIER, (specifier, name, alias = name) => {
      if (constantsOf(from)?.has(name) !== true) return specifier;
      bindings += ` const ${alias} = ${alias}$in;`;
      return `  ${name} as ${alias}$in`;
    });
    return renamed + bindings;
  });
}
