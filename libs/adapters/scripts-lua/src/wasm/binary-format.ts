// Reads and writes the parts of the WebAssembly binary format that the module patches need.

import { ByteWriter, latin1Bytes } from '#libs/foundation/kernel';

export const SECTION = {
  type: 1,
  import: 2,
  function: 3,
  table: 4,
  memory: 5,
  global: 6,
  export: 7,
  code: 10,
} as const;

export const OP = {
  unreachable: 0x00,
  block: 0x02,
  loop: 0x03,
  if: 0x04,
  end: 0x0b,
  br: 0x0c,
  brIf: 0x0d,
  brTable: 0x0e,
  call: 0x10,
  callIndirect: 0x11,
  localGet: 0x20,
  globalGet: 0x23,
  globalSet: 0x24,
  firstLoad: 0x28,
  lastStore: 0x3e,
  i32Const: 0x41,
  i64Const: 0x42,
  f32Const: 0x43,
  f64Const: 0x44,
  i32LtS: 0x48,
  i32Sub: 0x6b,
  i32ShrU: 0x76,
  prefix: 0xfc,
} as const;

export const I32 = 0x7f;
export const I64 = 0x7e;
export const F64 = 0x7c;
export const FUNCTION_TYPE = 0x60;
/** Operations that follow `OP.prefix`. */
export const MEMORY_COPY = 10;
const MEMORY_FILL = 11;
export const NO_RESULT = 0x40;
export const FUNCTION_KIND = 0;

const PREAMBLE = Uint8Array.of(0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0);

/** The bodies of a module's sections by id, in the order of the file. */
export type Sections = Map<number, Uint8Array>;

export class WasmReader {
  at = 0;

  constructor(readonly bytes: Uint8Array) {}

  get isAtEnd(): boolean {
    return this.at >= this.bytes.length;
  }

  byte(): number {
    return this.bytes[this.at++];
  }

  /** Reads an unsigned LEB128 number. It also skips a signed one. */
  number(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  }

  /** Reads a length and that many bytes. */
  sized(): Uint8Array {
    const length = this.number();
    this.at += length;
    return this.bytes.subarray(this.at - length, this.at);
  }
}

/** Encodes a non-negative number as LEB128. The result is valid where a signed or an unsigned number is expected. */
export function leb(value: number): number[] {
  return value < 0x40 ? [value] : [(value & 0x7f) | 0x80, ...leb(value >>> 7)];
}

export function wasmName(text: string): number[] {
  return [...leb(text.length), ...latin1Bytes(text)];
}

function writeSized(output: ByteWriter, bytes: Uint8Array): void {
  for (const byte of leb(bytes.length)) output.u8(byte);
  output.bytes(bytes);
}

export function readSections(module: Uint8Array): Sections {
  const reader = new WasmReader(module.subarray(PREAMBLE.length));
  const sections: Sections = new Map();
  while (!reader.isAtEnd) sections.set(reader.byte(), reader.sized());
  return sections;
}

export function writeSections(sections: Sections): Uint8Array {
  const output = new ByteWriter();
  output.bytes(PREAMBLE);
  for (const [id, body] of sections) {
    output.u8(id);
    writeSized(output, body);
  }
  return output.written();
}

/** Appends encoded entries to a section, which is created if it is missing. Returns the number of earlier entries. */
export function appendEntries(sections: Sections, id: number, entries: readonly (readonly number[])[]): number {
  const reader = new WasmReader(sections.get(id) ?? Uint8Array.of(0));
  const count = reader.number();
  const output = new ByteWriter();
  output.bytes(Uint8Array.from(leb(count + entries.length)));
  output.bytes(reader.bytes, reader.at);
  output.bytes(Uint8Array.from(entries.flat()));
  sections.set(id, output.written());
  return count;
}

/** Replaces the body of each function with what `rewrite` writes. The index does not count imported functions. */
export function replaceFunctions(
  sections: Sections,
  rewrite: (index: number, body: Uint8Array, output: ByteWriter) => void,
): void {
  const reader = new WasmReader(sections.get(SECTION.code)!);
  const count = reader.number();
  const output = new ByteWriter(2 * reader.bytes.length);
  const body = new ByteWriter();
  output.bytes(reader.bytes, 0, reader.at);
  for (let index = 0; index < count; index++) {
    body.reset();
    rewrite(index, reader.sized(), body);
    writeSized(output, body.written());
  }
  sections.set(SECTION.code, output.written());
}

/** Advances from the start of a function's body to its first instruction. */
export function skipLocals(reader: WasmReader): void {
  for (let groups = reader.number(); groups > 0; groups--) {
    reader.number();
    reader.byte();
  }
}

/** Knows the instructions of WebAssembly 1.0, saturating conversions, `memory.copy` and `memory.fill`. */
export function skipImmediates(reader: WasmReader, opcode: number): void {
  let numbers = 0;
  if (opcode === OP.f32Const) reader.at += 4;
  else if (opcode === OP.f64Const) reader.at += 8;
  else if (opcode === OP.brTable) numbers = reader.number() + 1;
  else if (opcode === OP.callIndirect || (opcode >= OP.firstLoad && opcode <= OP.lastStore)) numbers = 2;
  else if (opcode >= OP.localGet && opcode <= OP.i64Const) numbers = 1;
  else if (opcode >= OP.block && opcode <= OP.if) numbers = 1;
  else if (opcode === OP.br || opcode === OP.brIf || opcode === OP.call) numbers = 1;
  else if (opcode === OP.prefix) {
    const operation = reader.number();
    if (operation === MEMORY_COPY) numbers = 2;
    else if (operation === MEMORY_FILL) numbers = 1;
  }
  for (; numbers > 0; numbers--) reader.number();
}
