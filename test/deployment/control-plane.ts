// Starts a Kubernetes control plane on loopback: etcd, the API server with RBAC, and the controllers. It has no nodes.
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { makeCertificate } from '../support/certificates.js';
import { freePort } from '../support/free-port.js';
import { findProgram } from '../support/prerequisites.js';
import { startProgram, type Program } from '../support/programs.js';
import { eventually } from '../support/until.js';
import type { Manifest } from './helm-chart.js';

export const CONTROL_PLANE_PROGRAMS = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'openssl'];

const HOST = '127.0.0.1';
const START_LIMIT_MS = 120_000;
const CONTROLLERS = [
  'deployment',
  'disruption',
  // The controller of endpoint slices ignores pods whose Node object does not exist.
  'endpoint',
  'garbagecollector',
  'job',
  'replicaset',
  'root-ca-cert-publisher',
  'serviceaccount',
  'statefulset',
];

export class ControlPlane {
  readonly host = HOST;
  readonly kubeconfig: string;
  port = 0;
  private readonly token = randomUUID();
  private readonly programs: Program[] = [];
  private ca = '';

  constructor(private readonly folder: string) {
    this.kubeconfig = join(folder, 'kubeconfig');
  }

  async start(): Promise<void> {
    const issuer = makeCertificate(this.folder, 'kubernetes-ca');
    const { cert, key } = makeCertificate(this.folder, 'kubernetes', { issuer });
    const [etcdUrl, peerUrl] = [`http://${HOST}:${await freePort()}`, `http://${HOST}:${await freePort()}`];
    this.port = await freePort();
    this.ca = readFileSync(issuer.cert, 'utf8');
    this.writeCredentials(issuer.cert);
    this.run('etcd', {
      'data-dir': 'etcd',
      'unsafe-no-fsync': true,
      'listen-client-urls': etcdUrl,
      'advertise-client-urls': etcdUrl,
      'listen-peer-urls': peerUrl,
      'initial-advertise-peer-urls': peerUrl,
      'initial-cluster': `default=${peerUrl}`,
    });
    this.run('kube-apiserver', {
      'etcd-servers': etcdUrl,
      'bind-address': HOST,
      'secure-port': this.port,
      // A loopback address can be advertised only if it is not published as an endpoint.
      'advertise-address': HOST,
      'endpoint-reconciler-type': 'none',
      'tls-cert-file': cert,
      'tls-private-key-file': key,
      'token-auth-file': 'users.csv',
      'authorization-mode': 'RBAC',
      'service-account-issuer': this.url,
      'service-account-key-file': 'signing.key',
      'service-account-signing-key-file': 'signing.key',
      'service-cluster-ip-range': '198.51.100.0/24',
    });
    await eventually('the API server is ready', () => this.send('GET', '/readyz'), START_LIMIT_MS).catch((cause) => {
      throw new Error(this.programs.map((program) => program.output().slice(-2_000)).join('\n'), { cause });
    });
    this.run('kube-controller-manager', {
      kubeconfig: this.kubeconfig,
      controllers: CONTROLLERS.join(),
      'root-ca-file': issuer.cert,
      'leader-elect': false,
      'secure-port': 0,
    });
  }

  async stop(): Promise<void> {
    await Promise.all(this.programs.map((program) => program.stop()));
  }

  /** Calls the API as an administrator. Rejects with the status code and the reply if the request fails. */
  async call(method: string, path: string, body?: object): Promise<Manifest> {
    return JSON.parse(await this.send(method, path, body)) as Manifest;
  }

  private get url(): string {
    return `https://${HOST}:${this.port}`;
  }

  private async send(method: string, path: string, body?: object): Promise<string> {
    const payload = body === undefined ? '' : JSON.stringify(body);
    const headers = {
      'content-length': Buffer.byteLength(payload),
      authorization: `Bearer ${this.token}`,
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    };
    const response = await new Promise<IncomingMessage>((resolve, reject) =>
      request(this.url + path, { method, headers, ca: this.ca }, resolve)
        .on('error', reject)
        .end(payload),
    );
    const reply = await text(response);
    if (Number(response.statusCode) >= 300) throw new Error(`${response.statusCode} ${reply}`);
    return reply;
  }

  private writeCredentials(caPath: string): void {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    writeFileSync(join(this.folder, 'signing.key'), privateKey.export({ type: 'sec1', format: 'pem' }));
    writeFileSync(join(this.folder, 'users.csv'), `${this.token},spec,spec,system:masters\n`);
    const name = 'spec';
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name, cluster: { server: this.url, 'certificate-authority': caPath } }],
      users: [{ name, user: { token: this.token } }],
      contexts: [{ name, context: { cluster: name, user: name } }],
      'current-context': name,
    };
    writeFileSync(this.kubeconfig, JSON.stringify(config), { mode: 0o600 });
  }

  private run(name: string, flags: Record<string, string | number | boolean>): void {
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    this.programs.push(startProgram([findProgram(name).path, ...args], this.folder));
  }
}
