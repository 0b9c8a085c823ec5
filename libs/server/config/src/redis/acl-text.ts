import { usersIn } from './conf-lines.js';
import type { RedisSource } from './directives.js';
import type { Sources } from './merge.js';

/** Returns the sources as they are if the ACL file at `path` has this text. No other file is read again. */
export function withAclText(sources: Sources, path: string, text: string): Sources {
  const replaced = (source: RedisSource): RedisSource => {
    if (!source.directives.some(({ aclFile }) => aclFile === path)) return source;
    const errors: string[] = [];
    const others = source.directives.filter(({ name, aclFile }) => name !== 'user' || aclFile !== path);
    return { ...source, directives: [...others, ...usersIn(text, path, errors)], errors };
  };
  return { ...sources, file: replaced(sources.file), flags: replaced(sources.flags) };
}
