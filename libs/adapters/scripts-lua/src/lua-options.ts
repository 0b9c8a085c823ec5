export interface LuaOptions {
  /** The work that one run, or one compilation, may do. A simple Lua instruction takes about one step. */
  readonly maxSteps: number;
  /** The size of the Lua heap, and of the largest command or reply that a script may produce. At most 1 GiB. */
  readonly maxMemoryBytes: number;
  /** The memory for compiled scripts and libraries. */
  readonly compiledCacheBytes: number;
  /** The value of `redis.REDIS_VERSION`. */
  readonly redisVersion: string;
}

export const LUA_DEFAULTS: LuaOptions = {
  maxSteps: 30_000_000,
  maxMemoryBytes: 64 << 20,
  compiledCacheBytes: 32 << 20,
  redisVersion: '7.4.0',
};
