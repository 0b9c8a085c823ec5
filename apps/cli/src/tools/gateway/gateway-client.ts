/** Calls the REST routes of the developer tools on a gateway. */
import { once } from 'node:events';
import { type IncomingMessage, request as httpRequest } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { buffer } from 'node:stream/consumers';
import { NEEDS_TLS, speaksTls, ToolError } from '#libs/tools/client';
import { readFlagFile } from '../../connection/connection-options.js';
import { passwordFromFile } from '../../connection/password-file.js';
import { UsageError } from '../../usage-error.js';
import { jsonText } from '../printer.js';

export type GatewayFlags = { readonly url: string } & {
  readonly [Name in 'user' | 'password' | 'token' | 'cacert' | 'cert' | 'key']?: string;
};

export interface NodeCall {
  readonly method: 'GET' | 'POST';
  /** Undefined for the gateway itself. */
  readonly node: string | undefined;
  readonly route: string;
  /** How long the node works before it replies. */
  readonly seconds: number;
  readonly interrupt?: AbortSignal;
}

/** Longer than the gateway waits for a node, so that the gateway's own error arrives first. */
const REPLY_TIMEOUT_MS = 20_000;
const NODE_ID = /^[\w-]{1,64}$/;

export class GatewayClient {
  private readonly base: URL;
  private readonly options: RequestOptions;

  /** Throws UsageError. */
  constructor(flags: GatewayFlags, env: NodeJS.ProcessEnv) {
    if (!/^https?:\/\//.test(flags.url) || !URL.canParse(flags.url)) {
      throw new UsageError(['--url: use http://host:port or https://host:port']);
    }
    this.base = new URL(flags.url.replace(/\/?$/, '/'));
    const [ca, cert, key] = (['cacert', 'cert', 'key'] as const).map((name) => readFlagFile(`--${name}`, flags[name]));
    if (this.base.protocol === 'http:' && (ca ?? cert ?? key) !== undefined) {
      throw new UsageError(['--cacert, --cert and --key need a --url that starts with https://']);
    }
    this.options = { ca, cert, key, agent: false, headers: loginHeaders(flags, env) };
  }

  /** Returns the body of a successful response. Throws ToolError. */
  async call({ method, node, route, seconds, interrupt }: NodeCall): Promise<Buffer> {
    if (node !== undefined && !NODE_ID.test(node)) throw new UsageError([`${jsonText(node)} is not a node id`]);
    const url = new URL(`api/v1/cluster/nodes/${node ?? '~self'}/${route}`, this.base);
    const signal = AbortSignal.timeout(seconds * 1_000 + REPLY_TIMEOUT_MS);
    const send = url.protocol === 'https:' ? httpsRequest : httpRequest;
    let response: IncomingMessage;
    let body: Buffer;
    try {
      const request = send(url, { ...this.options, method, signal }).end();
      interrupt?.addEventListener('abort', () => request.destroy());
      [response] = await once(request, 'response');
      body = await buffer(response);
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (!signal.aborted && interrupt?.aborted !== true && (await needsHttps(url))) {
        throw new ToolError(`${url.origin}: ${NEEDS_TLS}: use --url https://${url.host}`);
      }
      throw new ToolError(`no reply from ${url.origin}: ${signal.aborted ? 'timed out' : message || code}`);
    }
    const isJson = response.headers['content-type']?.startsWith('application/json') === true;
    if (response.statusCode === 200 && isJson) return body;
    throw new ToolError(
      `${detailOf(body) ?? `${url.origin} is not the REST port of a gateway`} (HTTP ${response.statusCode})`,
    );
  }
}

async function needsHttps({ protocol, hostname, port }: URL): Promise<boolean> {
  return protocol === 'http:' && speaksTls({ host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || 80) });
}

function loginHeaders(flags: GatewayFlags, env: NodeJS.ProcessEnv): Record<string, string> {
  const hasLogin = flags.user !== undefined || flags.password !== undefined;
  const token = flags.token ?? (hasLogin ? undefined : env['HC_REST_TOKEN']);
  if (token) return { authorization: `Bearer ${token}` };
  const password = flags.password ?? (env['HC_PASSWORD_FILE'] ? passwordFromFile(env) : env['HC_PASSWORD']);
  if (!password && !hasLogin) return {};
  return { authorization: `Basic ${Buffer.from(`${flags.user ?? 'default'}:${password ?? ''}`).toString('base64')}` };
}

/** Returns the detail of a problem document. */
function detailOf(body: Buffer): string | undefined {
  try {
    const { detail } = JSON.parse(body.toString());
    return typeof detail === 'string' ? detail.replace(/\p{Cc}/gu, ' ') : undefined;
  } catch {
    return undefined;
  }
}
