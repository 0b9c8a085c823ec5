import { BooleanSetting, ListSetting, TextListSetting, TextSetting } from '../schema/setting-types.js';

/** A user of `AUTH user password`. */
export class UserConfig {
  @TextSetting({ doc: 'Name of the user.', pattern: /^\S{1,128}$/, allowed: '1 to 128 characters without spaces' })
  name = '';

  @TextSetting({
    doc: 'Password of the user. A user has either this or `login`.',
    pattern: /^.{0,512}$/s,
    allowed: '1 to 512 characters',
    secret: true,
  })
  password = '';

  @TextSetting({
    doc: 'How the user logs in, as in `ACL LIST`. Example: `on #<SHA-256 of a password>`.',
    defaultText: 'none: `on` with `password`',
    pattern: /^(?:(?:on|off)(?: nopass|(?: #[0-9a-f]{64})*))?$/,
    allowed: 'on or off, followed by nopass or by password hashes that start with #',
    secret: true,
  })
  login = '';

  @TextSetting({
    doc: 'ACL rules of the user, as for `ACL SETUSER`, starting from no rights. Example: `~app:* +@read +@connection`.',
    defaultText: 'none: all rights',
    emptyAdvice: 'omit it for all rights, or write -@all for none',
    pattern: /^[^\0]{0,4096}$/,
    allowed: 'up to 4096 characters',
  })
  rules = '';
}

/** Authentication for the gateway. Without a password or users, every client that protected mode admits has access. */
export class SecurityConfig {
  @TextSetting({
    doc: 'Password of the user `default`, also used by `AUTH password`.',
    defaultText: 'none: no authentication',
    env: ['HC_PASSWORD'],
    flag: 'password',
    secret: true,
    pattern: /^.{0,512}$/s,
    allowed: 'up to 512 characters',
  })
  password = '';

  @ListSetting(UserConfig, {
    doc: 'Additional users, each with `name`, `password` or `login`, and optional `rules`.',
    defaultText: 'none',
    secret: true,
  })
  users: readonly UserConfig[] = [];

  @TextListSetting({
    doc: 'Bearer tokens that REST accepts, each with all rights. If there are any, every REST request needs a login.',
    defaultText: 'none',
    env: ['HC_REST_TOKENS'],
    flag: 'rest-tokens',
    secret: true,
    pattern: /^[\x21-\x7e]{8,512}$/,
    allowed: 'a list of tokens of 8 to 512 printable characters without spaces',
  })
  restTokens: readonly string[] = [];

  @BooleanSetting({
    doc:
      'Serves REST requests without credentials as the user `default`, even if that user needs a password. ' +
      'Cannot be combined with `security.rest_tokens`.',
    env: ['HC_REST_OPEN'],
    flag: 'rest-open',
  })
  restOpen = false;

  @BooleanSetting({
    doc: 'Refuses Redis and REST clients from other machines while the user `default` needs no password.',
    defaultText: '`true`, except in the container images',
    runtime: true,
  })
  protectedMode = true;
}
