/**
 * The program of `startServer()`. Compiling takes half of a start, so it runs the standalone server as one script, and
 * keeps V8's code for it inside the package. The package ships this file unbundled, so it imports only Node's modules.
 */
import { createHash } from 'node:crypto';
import { accessSync, constants, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Script } from 'node:vm';

const urlInPackage = (path: string): string => new URL(`../../../../../${path}`, import.meta.url).href;

const SCRIPT = fileURLToPath(urlInPackage('dist/shared/embedded-script.js'));
const CACHE = fileURLToPath(urlInPackage(`.cache/embedded-${process.version}-${process.platform}-${process.arch}`));
const DIGEST_BYTES = 20;

/** V8 checks neither that the code is intact nor that it belongs to this source, so the file ends with a digest of both. */
function digestOf(source: Buffer, code: Buffer): Buffer {
  return createHash('sha1').update(source).update(code).digest();
}

function readCode(source: Buffer): Buffer | undefined {
  try {
    const file = readFileSync(CACHE);
    const code = file.subarray(0, -DIGEST_BYTES);
    return digestOf(source, code).equals(file.subarray(-DIGEST_BYTES)) ? code : undefined;
  } catch {
    return undefined;
  }
}

function saveCode(source: Buffer, script: Script): void {
  const temporary = `${CACHE}.${process.pid}`;
  try {
    mkdirSync(dirname(CACHE), { recursive: true });
    accessSync(dirname(CACHE), constants.W_OK);
    const code = script.createCachedData();
    try {
      writeFileSync(temporary, Buffer.concat([code, digestOf(source, code)]));
      renameSync(temporary, CACHE);
    } finally {
      rmSync(temporary, { force: true });
    }
  } catch {
    // In a read-only package, every start compiles.
  }
}

function run(): void {
  const source = readFileSync(SCRIPT);
  const cachedData = readCode(source);
  const script = new Script(source.toString(), { filename: SCRIPT, cachedData });
  // By then the functions of the start are compiled too.
  if (cachedData === undefined || script.cachedDataRejected === true)
    process.once('embedded-ready', () => saveCode(source, script));
  script.runInThisContext()(createRequire(SCRIPT), urlInPackage);
}

run();
