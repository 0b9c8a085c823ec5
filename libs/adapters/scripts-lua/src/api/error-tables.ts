// Redis represents an error in Lua as a table whose field `err` is the error's text.

import { type LuaStack, TYPE } from '../wasm/lua-stack.js';
import type { Names } from './names.js';

export class ErrorTables {
  constructor(
    private readonly stack: LuaStack,
    private readonly names: Names,
  ) {}

  /** Pushes an error table. The first word of `text` is the error's prefix; a single word gets the prefix ERR. */
  push(state: number, text: string): void {
    const space = text.indexOf(' ');
    const prefix = space < 0 ? 'ERR' : text.slice(0, space);
    this.stack.beginRecord(state, this.names.err);
    this.stack.pushText(state, `${prefix} ${trimLineBreaks(text.slice(space + 1))}`);
    this.stack.api.rawset(state, -3);
  }

  /** Raises an error table with the prefix ERR. */
  raise(state: number, message: string): never {
    this.push(state, `ERR ${message}`);
    return this.stack.api.error(state);
  }

  /** Returns the text, with its prefix, of the raised value on top of the stack. */
  describe(state: number): string {
    const { stack } = this;
    switch (stack.type(state, -1)) {
      case TYPE.table:
        stack.pushName(state, this.names.err);
        stack.api.rawget(state, -2);
        return stack.isStringOrNumber(state, -1) ? stack.text(state, -1) : 'ERR unknown error';
      case TYPE.string:
      case TYPE.number:
        return `ERR ${stack.text(state, -1)}`;
      case TYPE.nil:
        return 'ERR nil';
      case TYPE.boolean:
        return `ERR ${stack.boolean(state, -1)}`;
      default:
        return 'ERR unknown error';
    }
  }
}

export function trimLineBreaks(text: string): string {
  let start = 0;
  let end = text.length;
  while (start < end && '\r\n'.includes(text[start])) start++;
  while (start < end && '\r\n'.includes(text[end - 1])) end--;
  return text.slice(start, end);
}
