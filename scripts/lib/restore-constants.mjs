// The bundler turns every top-level `const` and `class` into a `var`. V8 must then load and check each of them on every use,
// where it would otherwise compile the value into the code. This turns the project's own back into constants.

/** The comment that the bundler writes before the code of each module. */
export const MODULE_HEADER = /^\/\/ (\S+\.[cm]?js)$/;
const BUNDLED_VARIABLE = /^var ([\w$]+) = /;
/**
 * A declaration may follow its comment on the same line. An assignment counts as a declaration without a kind, because the
 * compiler reassigns a class that has decorators.
 */
const DECLARATION = /(?:^|\*\/ )(?:export )?(?:(const|class|let|var) |(?=[\w$]+ = ))([\w$]+)/gm;

/**
 * @param {string} bundled the text of a bundle
 * @param {(path: string) => string | undefined} sourceOf the text of a module, or undefined to leave its code unchanged
 * @returns {string}
 */
export function restoreConstants(bundled, sourceOf) {
  let declarations = [];
  const lines = bundled.split('\n').map((line) => {
    const path = MODULE_HEADER.exec(line)?.[1];
    if (path !== undefined) declarations = [...(sourceOf(path) ?? '').matchAll(DECLARATION)];
    const name = BUNDLED_VARIABLE.exec(line)?.[1];
    return name !== undefined && isConstant(name, declarations) ? `const${line.slice('var'.length)}` : line;
  });
  return lines.join('\n');
}

/**
 * The bundler appends a number to a name that is taken, so a variable can stem from several declarations. All must be constant.
 *
 * @param {string} name
 * @param {RegExpMatchArray[]} declarations
 * @returns {boolean}
 */
function isConstant(name, declarations) {
  const origins = declarations.filter(([, , own]) => name.startsWith(own) && /^\d*$/.test(name.slice(own.length)));
  return origins.length > 0 && origins.every(([, kind]) => kind === 'const' || kind === 'class');
}
