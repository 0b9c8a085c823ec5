/** Identifies the caller of a request from its Authorization header: a user (Basic), a token (Bearer) or anonymous. */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { Request } from 'express';
import { failure, type ProblemException } from '../problems/problem.js';
import type { RestCaller } from '../rest-gateway.js';
import { requiresLogin, type RestOptions } from '../rest-options.js';

const BEARER = /^Bearer +([\x21-\x7e]+) *$/i;
const BASIC = /^Basic +([A-Za-z0-9+/]+={0,2}) *$/i;
const BEARER_CHALLENGE = 'Bearer realm="hypercache"';
const BASIC_CHALLENGE = 'Basic realm="hypercache", charset="UTF-8"';

/** A page that sends this as `X-Requested-With` gets no Basic challenge, for which a browser would open its own dialog. */
const OWN_LOGIN_FORM = 'login-form';

export const NO_CREDENTIALS = 'send a user and password (Authorization: Basic) or a token (Authorization: Bearer)';

/** The caller that a token stands for. */
export const ALL_RIGHTS: RestCaller = {
  user: undefined,
  isAdmitted: () => true,
  isRestricted: () => false,
  refusalOf: () => undefined,
  allows: () => true,
  mayRun: () => true,
  allowsStore: () => true,
  allowsEntries: () => true,
  visibleKeys: () => undefined,
};

export class Credentials {
  private readonly digests: readonly Buffer[];

  constructor(private readonly options: RestOptions) {
    this.digests = options.tokens.map(digest);
  }

  /** Throws a 401 if the request needs credentials and has no valid ones. */
  callerOf({ headers, socket }: Request): RestCaller {
    const { authorization } = headers;
    const hasOwnForm = headers['x-requested-with'] === OWN_LOGIN_FORM;
    const { options } = this;
    const { callers } = options.gateway;
    const client = `addr=${socket.remoteAddress}:${socket.remotePort} name=rest`;
    const login = basicLogin(authorization ?? '');
    const isOpen = !requiresLogin(options);
    // An open server ignores credentials that are not meant for it, such as those that a proxy passes on.
    if (login !== undefined && (!isOpen || callers.has(login.name))) return this.user(login, client, hasOwnForm);
    if (isOpen) return { ...callers.anonymous(client), isAdmitted: () => !requiresLogin(options) };
    const token = BEARER.exec(authorization ?? '')?.[1];
    if (token === undefined) throw this.unauthorized(NO_CREDENTIALS, hasOwnForm);
    if (this.isKnown(token)) return ALL_RIGHTS;
    throw this.unauthorized('the token is not known here', hasOwnForm, ', error="invalid_token"');
  }

  private user({ name, password }: BasicLogin, client: string, hasOwnForm: boolean): RestCaller {
    const { callers } = this.options.gateway;
    // Otherwise the user `default`, which has no password unless one is set, would make the tokens pointless.
    const bypassesTokens = (): boolean => this.digests.length > 0 && callers.needsNoPassword(name);
    const caller = callers.logIn(name, password, client);
    if (caller === undefined || bypassesTokens())
      throw this.unauthorized('invalid user or password, or the user is disabled', hasOwnForm);
    return { ...caller, isAdmitted: () => caller.isAdmitted() && !bypassesTokens() };
  }

  /** Compares all digests, so that the time taken reveals nothing about a token or its place in the list. */
  private isKnown(token: string): boolean {
    const given = digest(token);
    let isKnown = false;
    for (const known of this.digests) if (timingSafeEqual(given, known)) isKnown = true;
    return isKnown;
  }

  private unauthorized(detail: string, hasOwnForm: boolean, bearerError = ''): ProblemException {
    if (hasOwnForm) return failure('UNAUTHORIZED', detail, { 'WWW-Authenticate': BEARER_CHALLENGE + bearerError });
    const bearer = this.digests.length > 0 ? [BEARER_CHALLENGE + bearerError] : [];
    return failure('UNAUTHORIZED', detail, { 'WWW-Authenticate': [...bearer, BASIC_CHALLENGE].join(', ') });
  }
}

interface BasicLogin {
  readonly name: string;
  readonly password: string;
}

/** An empty user name stands for `default`, as in a Redis URL. */
function basicLogin(authorization: string): BasicLogin | undefined {
  const text = Buffer.from(BASIC.exec(authorization)?.[1] ?? '', 'base64').toString('latin1');
  const colon = text.indexOf(':');
  return colon < 0 ? undefined : { name: text.slice(0, colon) || 'default', password: text.slice(colon + 1) };
}

function digest(token: string): Buffer {
  return createHash('sha256').update(token).digest();
}
