// `redis.register_function`. The callback of the function with index i is stored in Lua's registry under i + 1.

import {
  INVALID_LIBRARY_NAME,
  isLibraryName,
  SCRIPT_FLAGS,
  type ScriptFlag,
  type ScriptFunction,
} from '#libs/foundation/kernel';
import { type LuaStack, REGISTRY, TYPE } from '../wasm/lua-stack.js';
import type { ErrorTables } from './error-tables.js';

const NAME = 'redis.register_function';
/** The stack index at which the callback is kept while the other arguments are read. */
const CALLBACK = 2;
/** Limits the metadata that one library can create outside the Lua heap. */
const REGISTRATION_STEPS = 2000;

export class FunctionRegistry {
  /** The functions of the library that is loading, by lower-case name. */
  private functions: Map<string, ScriptFunction> | undefined = undefined;

  constructor(
    private readonly stack: LuaStack,
    private readonly errors: ErrorTables,
  ) {}

  open(): void {
    this.functions = new Map();
  }

  /** Ends the loading of a library and returns its functions. */
  close(): ScriptFunction[] {
    const functions = [...(this.functions?.values() ?? [])];
    this.functions = undefined;
    return functions;
  }

  register(state: number): number {
    const { stack, functions, errors } = this;
    if (functions === undefined) return errors.raise(state, `${NAME} can only be called on FUNCTION LOAD command`);
    const count = stack.size(state);
    if (count < 1 || count > 2) return errors.raise(state, `wrong number of arguments to ${NAME}`);
    stack.machine.charge(REGISTRATION_STEPS);
    const declared = count === 1 ? this.readNamed(state) : this.readPositional(state);
    if (!isLibraryName(declared.name)) {
      errors.push(state, INVALID_LIBRARY_NAME);
      return stack.api.error(state);
    }
    const key = declared.name.toLowerCase();
    if (functions.has(key)) return errors.raise(state, 'Function already exists in the library');
    functions.set(key, declared);
    stack.api.pushvalue(state, CALLBACK);
    stack.api.rawseti(state, REGISTRY, functions.size);
    return 0;
  }

  private readPositional(state: number): ScriptFunction {
    const name = this.readText(state, 1, `first argument to ${NAME} must be a string`);
    this.checkType(state, CALLBACK, TYPE.function, `second argument to ${NAME} must be a function`);
    return { name, description: undefined, flags: [] };
  }

  private readNamed(state: number): ScriptFunction {
    const { stack, errors } = this;
    const notTable = `calling ${NAME} with a single argument is only applicable to Lua table (representing named arguments).`;
    this.checkType(state, 1, TYPE.table, notTable);
    let name: string | undefined;
    let description: string | undefined;
    let flags: ScriptFlag[] = [];
    stack.api.settop(state, CALLBACK);
    for (stack.pushNil(state); stack.api.next(state, 1) !== 0; stack.pop(state)) {
      const key = this.readText(state, -2, `named argument key given to ${NAME} is not a string`).toLowerCase();
      if (key === 'function_name') {
        name = this.readText(state, -1, `function_name argument given to ${NAME} must be a string`);
      } else if (key === 'description') {
        description = this.readText(state, -1, `description argument given to ${NAME} must be a string`);
      } else if (key === 'callback') {
        this.checkType(state, -1, TYPE.function, `callback argument given to ${NAME} must be a function`);
        stack.api.pushvalue(state, -1);
        stack.api.replace(state, CALLBACK);
      } else if (key === 'flags') {
        flags = this.readFlags(state);
      } else {
        errors.raise(state, `unknown argument given to ${NAME}`);
      }
    }
    if (name === undefined) return errors.raise(state, `${NAME} must get a function name argument`);
    this.checkType(state, CALLBACK, TYPE.function, `${NAME} must get a callback argument`);
    return { name, description, flags };
  }

  /** Reads the list of flags on top of the stack. */
  private readFlags(state: number): ScriptFlag[] {
    const { stack } = this;
    this.checkType(state, -1, TYPE.table, `flags argument to ${NAME} must be a table representing function flags`);
    const given = new Set<string>();
    for (let index = 1; ; index++) {
      stack.api.rawgeti(state, -1, index);
      if (stack.type(state, -1) === TYPE.nil) break;
      const name = stack.text(state, -1).toLowerCase();
      if (!SCRIPT_FLAGS.some((flag) => flag === name)) this.errors.raise(state, 'unknown flag given');
      given.add(name);
      stack.pop(state);
    }
    stack.pop(state);
    return SCRIPT_FLAGS.filter((flag) => given.has(flag));
  }

  private readText(state: number, index: number, fault: string): string {
    if (!this.stack.isStringOrNumber(state, index)) this.errors.raise(state, fault);
    return this.stack.text(state, index);
  }

  private checkType(state: number, index: number, type: number, fault: string): void {
    if (this.stack.type(state, index) !== type) this.errors.raise(state, fault);
  }
}
