/**
 * The parts of class-validator that HyperCache uses, each loaded from its own file. The package's index loads all
 * decorators, including worldwide phone number tables, which adds 15 to 23 MB and 80 to 200 ms to every start.
 */
import 'reflect-metadata';
import { createRequire } from 'node:module';

type Package = typeof import('class-validator');
export type { ValidationError } from 'class-validator';

const require = createRequire(import.meta.url);

/** Falls back to the whole package if a release lays out its files differently. */
function load<Name extends keyof Package>(name: Name, file: string): Package[Name] {
  let exports: Package;
  try {
    exports = require(`class-validator/cjs/${file}.js`) as Package;
  } catch {
    exports = require('class-validator') as Package;
  }
  return exports[name];
}

export const Validator = load('Validator', 'validation/Validator');
export const ValidateBy = load('ValidateBy', 'decorator/common/ValidateBy');
export const ValidateNested = load('ValidateNested', 'decorator/common/ValidateNested');
