// Runs the README's `console` examples in order, in one shell, against a real standalone server and a real cluster.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { withRaw } from '../client-cases/target.js';
import { ClusterScript } from '../support/cluster-script.js';
import { startStandalone, type Standalone } from '../support/hypercache.js';
import { downAfter, NO_SLOW_NODES } from '../support/patience.js';
import { readText } from '../support/source-tree.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server', 'redis-cli', 'curl');

interface Example {
  readonly section: string;
  readonly command: string;
  readonly output: string[];
}

/** The port that is really in use, by the port that the README names. */
type Ports = Readonly<Record<number, number>>;

const README = readText('README.md');
const CLUSTER_SECTION = 'Run a cluster';
const PROMPT = '$ ';
const ELLIPSIS = '...';
const END_OF_OUTPUT = '--end-of-output--';
const SHELL_TIMEOUT_MS = 60_000;
const MAX_SCANS = 10;
const FREE_PORTS = ['--resp-port', '0', '--http-port', '0', '--nats-port', '0'];
/** No error is retried, so a busy machine must not cause a timeout or a failover. */
const LONG_DEADLINES = {
  HC_REQUEST_TIMEOUT_MS: '20000',
  ...downAfter(20_000),
  ...NO_SLOW_NODES,
};

/** Splits the README into the commands of its `console` blocks, each with the output shown, and all other lines. */
function parseReadme(): { examples: Example[]; otherLines: string[] } {
  const examples: Example[] = [];
  const otherLines: string[] = [];
  let section = '';
  let inConsole = false;
  for (const line of README.split('\n')) {
    if (line.startsWith('## ')) section = line.slice('## '.length);
    if (line.startsWith('```')) inConsole = line === '```console';
    else if (inConsole && line.startsWith(PROMPT))
      examples.push({ section, command: line.slice(PROMPT.length), output: [] });
    else if (inConsole) examples.at(-1)?.output.push(line);
    else otherLines.push(line);
  }
  return { examples, otherLines };
}

/**
 * Points a command at the test servers. An unknown port is an error, so that no example reaches another server.
 * `--no-raw` makes redis-cli format replies as on a terminal.
 */
function withPorts(command: string, ports: Ports): string {
  const explicit = command.replaceAll(
    /redis-cli(?: -p (\d+))?/g,
    (_, port = '6379') => `redis-cli --no-raw -p ${port}`,
  );
  return explicit.replaceAll(/(?<=-p |127\.0\.0\.1:|localhost:)\d+/g, (port) => {
    if (!(port in ports)) throw new Error(`no server for port ${port} in: ${command}`);
    return String(ports[Number(port)]);
  });
}

/** A page of HISTORY-SCAN ends after 2 s, so the command is repeated while a stall leaves it with a cursor. */
function inOnePage(command: string): string {
  if (!command.includes(' history-scan ')) return command;
  const scan = `page=$(${command}); code=$?; case $page in '1) "'[1-9]*) ;; *) break ;; esac`;
  return `for try in $(seq ${MAX_SCANS}); do ${scan}; done; printf '%s\\n' "$page"; (exit $code)`;
}

/** A line of `...` matches any number of lines. Within a line, `...` matches any text. */
function outputPattern(lines: readonly string[]): RegExp {
  const literal = (text: string): string => text.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  const parts = lines.map((line) =>
    line.trim() === ELLIPSIS ? '(?:.*\\n)*' : `${line.split(ELLIPSIS).map(literal).join('.+')}\\n`,
  );
  return new RegExp(`^${parts.join('')}$`);
}

async function expectOutputs(examples: readonly Example[], ports: Ports): Promise<void> {
  expect(examples.length).toBeGreaterThan(0);
  const script = [
    'exec 2>&1 </dev/null',
    ...examples.flatMap(({ command }) => [inOnePage(withPorts(command, ports)), `echo "${END_OF_OUTPUT}$?"`]),
  ].join('\n');
  // Only PATH is passed on: proxy settings and REDISCLI_AUTH would change what the programs do.
  const options = { env: { PATH: process.env.PATH }, timeout: SHELL_TIMEOUT_MS };
  const { stdout } = await promisify(execFile)('sh', ['-c', script], options);
  const results = [...stdout.replaceAll('\r', '').matchAll(new RegExp(`(.*?)${END_OF_OUTPUT}(\\d+)\\n`, 'gs'))];
  const actual = results.map(([, output, exitCode], index) => ({
    command: examples[index].command,
    // A response body has no final newline.
    output: output === '' || output.endsWith('\n') ? output : `${output}\n`,
    exitCode,
  }));
  expect(actual).toEqual(
    examples.map(({ command, output }) => ({
      command,
      output: expect.stringMatching(outputPattern(output)),
      exitCode: '0',
    })),
  );
}

describe('the README', () => {
  const { examples, otherLines } = parseReadme();
  let standalone: Standalone | undefined;
  let cluster: ClusterScript | undefined;

  afterEach(async () => {
    await Promise.all([standalone?.stop(), cluster?.remove()]);
    standalone = cluster = undefined;
  });

  it('calls redis-cli and curl only in the examples that run here', () => {
    const unchecked = [...otherLines, ...examples.flatMap(({ output }) => output)];
    expect(unchecked.filter((line) => /\b(?:redis-cli|curl)\b(?!`)/.test(line))).toEqual([]);
  });

  it('shows what a standalone server replies', async () => {
    standalone = await startStandalone(LONG_DEADLINES);
    const { respPort, httpPort, adminPort } = standalone.service.ports;
    const standaloneExamples = examples.filter(({ section }) => section !== CLUSTER_SECTION);
    await expectOutputs(standaloneExamples, { 6379: respPort, 8080: httpPort, 6380: adminPort });
  }, 120_000);

  it('shows what a cluster replies', async () => {
    Object.assign(process.env, LONG_DEADLINES);
    cluster = new ClusterScript();
    await cluster.start([...FREE_PORTS, '--gateways', '2']);
    expect(cluster.output).toContain('Cluster ready');
    const [first, second] = cluster
      .state()
      .processes.filter(({ role }) => role === 'gateway')
      .map(({ ports }) => ports);
    for (const { resp } of [first, second])
      expect(await withRaw(resp, (raw) => raw.run('CLUSTER', 'INFO'))).toContain('cluster_state:ok');
    const clusterExamples = examples.filter(({ section }) => section === CLUSTER_SECTION);
    await expectOutputs(clusterExamples, { 6390: first.resp, 6391: second.resp, 8080: first.http });
  }, 120_000);
});
