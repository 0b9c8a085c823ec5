/**
 * The values of module types. A value is a 64-bit id, tagged fields and an end mark. The id holds a name of nine
 * characters of six bits, and a version of ten bits. This library reads and writes values whose fields are all strings.
 */
import { ByteStrings } from './byte-strings.js';
import { check, RdbError } from './format.js';
import type { RdbReader } from './rdb-reader.js';
import type { RdbWriter } from './rdb-writer.js';
import type { ModuleFormat, RdbModuleValue } from './value.js';

export const MODULE_OPCODES = { end: 0, signed: 1, unsigned: 2, float: 3, double: 4, string: 5 } as const;
const NAME_CHARACTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
const NAME_LENGTH = 9;

/** Throws an `RdbError` unless the value has one of the reader's module formats. */
export function readModuleValue(input: RdbReader): RdbModuleValue {
  const id = BigInt(input.unsigned());
  const [name, version] = [moduleNameOf(id), Number(id & 1023n)];
  const format = input.options.modules?.find((each) => each.name === name);
  if (format === undefined) {
    const known = input.options.modules?.find(({ typeName }) => typeName === name);
    const advice = known?.fetch === undefined ? '' : ': import it from a running server, without --follow';
    const subject = `${known ? "Redis's stored form of " : ''}the module type ${name}`;
    throw new RdbError('unsupported', `${subject} is not supported${advice}`);
  }
  const convert = format.converters?.get(version);
  if (version !== format.version && convert === undefined) {
    throw new RdbError('unsupported', `version ${version} of the module type ${name} is not supported`);
  }
  const strings = new ByteStrings();
  for (let opcode = input.unsigned(); opcode !== MODULE_OPCODES.end; opcode = input.unsigned()) {
    check(opcode === MODULE_OPCODES.string, 'a field of a module has the wrong type');
    input.addElement(strings, convert === undefined ? input.item() : convert(input.string(), input.options));
  }
  return { type: 'module', format, strings };
}

export function writeModuleValue(out: RdbWriter, { format, strings }: RdbModuleValue): void {
  out.unsigned(idOf(format));
  for (let i = 0; i < strings.count; i++) {
    out.unsigned(MODULE_OPCODES.string);
    out.string(strings.buffer, strings.offsetOf(i), strings.lengthOf(i));
  }
  out.unsigned(MODULE_OPCODES.end);
}

function idOf({ name, version }: ModuleFormat): bigint {
  let id = 0n;
  for (let i = 0; i < NAME_LENGTH; i++) id = (id << 6n) | BigInt(NAME_CHARACTERS.indexOf(name[i]));
  return (id << 10n) | BigInt(version);
}

export function moduleNameOf(id: bigint): string {
  return Array.from({ length: NAME_LENGTH }, (_, i) => NAME_CHARACTERS[Number((id >> BigInt(58 - 6 * i)) & 63n)]).join(
    '',
  );
}
