/** The Scripts port on Redis's Lua 5.1, compiled to WebAssembly. See docs/internals/scripts.md. */
export { LuaScripts } from './lua-scripts.js';
