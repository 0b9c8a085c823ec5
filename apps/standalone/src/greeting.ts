import { consoleUrl, hostAndPort, isWildcard } from '#libs/server/config';
import { REDIS_READY_TEXT, type RunningService } from '#libs/server/service';

/** Returns the startup message: the addresses to connect to, and an example command. */
export function greeting({ context, report }: RunningService, startMs: number): string {
  const hosts = context.addresses.map(({ host }) => host);
  const at = (scheme: string, port: number): string => hosts.map((host) => scheme + hostAndPort(host, port)).join(' ');
  const { resp: respTls, rest: restTls } = context.tls;
  const { network, protocols } = context.config;
  const places = [
    ...(network.unixSocketOnly && protocols.respEnabled ? [`RESP ${network.unixSocket}`] : []),
    ...(report.respPort === 0 ? [] : [`RESP ${at(respTls ? 'rediss://' : '', report.respPort)}`]),
    ...(report.httpPort === 0 ? [] : [`HTTP ${at(restTls ? 'https://' : 'http://', report.httpPort)}`]),
    `admin ${at('http://', report.adminPort)}`,
  ];
  const lines = [`HyperCache standalone ready in ${(startMs / 1000).toFixed(1)} s: ${places.join(', ')}`];
  const page = consoleUrl(context.config, hosts[0], report.httpPort);
  if (page !== undefined) lines.push(`Console: ${page}`);
  const hostFlag = hosts.some((host) => host === '127.0.0.1' || isWildcard(host)) ? '' : ` -h ${hosts[0]}`;
  const flags = `${respTls ? ' --tls --cacert <CA file>' : ''}${hostFlag}`;
  if (report.respPort !== 0) lines.push(`Try: redis-cli${flags} -p ${report.respPort} set hello world`);
  // Test libraries wait for these words of Redis. The last line is that of Redis 7.0 and earlier.
  if (report.respPort !== 0) lines.push(`${REDIS_READY_TEXT} ${respTls ? 'tls' : 'tcp'}`);
  if (network.unixSocket !== '' && protocols.respEnabled)
    lines.push(`${REDIS_READY_TEXT} unix`, `The server is now ready to accept connections at ${network.unixSocket}`);
  return `${lines.join('\n')}\n`;
}
