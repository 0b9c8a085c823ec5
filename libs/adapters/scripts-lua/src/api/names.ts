import type { LuaStack } from '../wasm/lua-stack.js';

const NAMES = [
  ...['err', 'ok', 'double', 'big_number', 'verbatim_string', 'format', 'string', 'map', 'set'],
  ...['ignore_error_stats_update', 'KEYS', 'ARGV', '@user_script', '@user_function', 'Sl'],
] as const;

/** Handles of the Lua strings that the runtime uses, so that it need not copy and hash them each time. */
export type Names = Readonly<Record<(typeof NAMES)[number], number>>;

export function createNames(stack: LuaStack): Names {
  return Object.fromEntries(NAMES.map((text) => [text, stack.createName(text)])) as Names;
}
