/** Identifies the caller of a request from its Authorization header: a user (Basic), a token (Bearer) or anonymous. */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { Request } from 'express';
import { failure, type ProblemException } from '../problems/problem.js';
import type { RestCaller } from '../rest-gateway.js';
import { requiresLogin, type RestOptions } from '../rest-options.js';

const BEARER = /^Bearer +([\x21-\x7e]+) *$/i;
/** A password can contain spaces and any other byte. */
const BEARER_PASSWORD = /^Bearer +([^ ].*)$/i;
const BASIC = /^Basic +([A-Za-z0-9+/]+={0,2}) *$/i;
const BEARER_CHALLENGE = 'Bearer realm="hypercache"';
const BASIC_CHALLENGE = 'Basic realm="hypercache", charset="UTF-8"';

/** A page that sends this as `X-Requested-With` gets no Basic challenge, for which a browser would open its own dialog. */
const OWN_LOGIN_FORM = 'login-form';

export const NO_CREDENTIALS = 'send a user and password (Authorization: Basic) or a token (Authorization: Bearer)';

/** The caller that a token stands for. */
export const ALL_RIGHTS: RestCaller = {
  user: undefined,
  isToken: true,
  isAdmitted: () => true,
  isRestricted: () => false,
  refusalOf: () => undefined,
  allows: () => true,
  mayRun: () => true,
  ownStore: () => undefined,
  allowsStore: () => true,
  allowsEntries: () => true,
  visibleKeys: () => undefined,
};

export class Credentials {
  private readonly digests: readonly Buffer[];

  constructor(private readonly options: RestOptions) {
    this.digests = options.tokens.map(digest);
  }

  /** Throws a 401 if the request has invalid credentials, or needs some and has none. */
  callerOf(request: Request): RestCaller {
    this.requireUsers();
    const { headers } = request;
    const { authorization } = headers;
    const hasOwnForm = headers['x-requested-with'] === OWN_LOGIN_FORM;
    const client = clientOf(request);
    const login = basicLogin(authorization ?? '');
    if (login !== undefined) return this.user(login, client, hasOwnForm);
    const isOpen = authorization ? () => this.ignoresTokens : () => !requiresLogin(this.options);
    if (isOpen()) return this.anonymous(client, isOpen);
    const token = BEARER.exec(authorization ?? '')?.[1];
    if (token === undefined) throw this.unauthorized(NO_CREDENTIALS, hasOwnForm);
    if (this.isKnown(token)) return ALL_RIGHTS;
    throw this.unauthorized('the token is not known here', hasOwnForm, ', error="invalid_token"');
  }

  /**
   * For clients that can send only a bearer token. It is tried as a REST token, as the password of `default`, and as
   * `user:password`. Throws a 401 without the header even on an open server, because a link or an image cannot set it.
   */
  bearerOf(request: Request): RestCaller {
    this.requireUsers();
    const token = BEARER_PASSWORD.exec(request.headers.authorization ?? '')?.[1];
    if (token === undefined) throw this.unauthorized('send a token (Authorization: Bearer)', true);
    if (this.isKnown(token)) return ALL_RIGHTS;
    const { callers } = this.options.gateway;
    const client = clientOf(request);
    // A `default` without a password accepts every token, also one that names a user with fewer rights.
    const isPassword = !callers.needsNoPassword('default') && callers.accepts('default', token);
    const login = isPassword ? { name: 'default', password: token } : splitLogin(token);
    if (login === undefined && this.ignoresTokens) return this.anonymous(client, () => this.ignoresTokens);
    return this.user(login ?? { name: '', password: token }, client, true);
  }

  /** The users that were changed at run time arrive with the cluster table. */
  private requireUsers(): void {
    if (this.options.gateway.routing === undefined) throw failure('LOADING', 'this gateway has no cluster table yet');
  }

  /** An open server accepts any token, unless it could be the name or the password of a user with fewer rights. */
  private get ignoresTokens(): boolean {
    return !requiresLogin(this.options) && !this.options.gateway.callers.hasOtherUsers();
  }

  private anonymous(client: string, isAdmitted: () => boolean): RestCaller {
    return { ...this.options.gateway.callers.anonymous(client), isAdmitted };
  }

  /** An empty user name stands for `default`, as in a Redis URL. An unknown one is always refused: it may be a deleted user. */
  private user({ name: given, password }: BasicLogin, client: string, hasOwnForm: boolean): RestCaller {
    const { callers } = this.options.gateway;
    const name = given || 'default';
    // Otherwise a `default` without a password would make the tokens pointless, and accept the password of another user.
    const needsPassword = (): boolean => this.digests.length > 0 || (given === '' && callers.hasOtherUsers());
    const isRefused = (): boolean => needsPassword() && callers.needsNoPassword(name);
    const caller = callers.logIn(name, password, client);
    if (caller === undefined || isRefused())
      throw this.unauthorized('invalid user or password, or the user is disabled', hasOwnForm);
    return { ...caller, isAdmitted: () => caller.isAdmitted() && !isRefused() };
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

function clientOf({ socket }: Request): string {
  return `addr=${socket.remoteAddress}:${socket.remotePort} name=rest`;
}

function basicLogin(authorization: string): BasicLogin | undefined {
  return splitLogin(Buffer.from(BASIC.exec(authorization)?.[1] ?? '', 'base64').toString('latin1'));
}

function splitLogin(text: string): BasicLogin | undefined {
  const colon = text.indexOf(':');
  return colon < 0 ? undefined : { name: text.slice(0, colon), password: text.slice(colon + 1) };
}

function digest(token: string): Buffer {
  return createHash('sha256').update(token).digest();
}
