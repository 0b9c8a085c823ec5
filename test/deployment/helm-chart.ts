// Renders the Helm chart, and turns its pods into the environment and files of local processes. Nothing contacts Kubernetes.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { makeCertificate } from '../support/certificates.js';
import { runProgram, type Program } from '../support/programs.js';
import { ROOT } from '../support/source-tree.js';
import { findProgram } from '../support/prerequisites.js';

// oxlint-disable-next-line typescript/no-explicit-any -- Kubernetes objects of many kinds
export type Manifest = Record<string, any>;
type Texts = Record<string, string>;

/** Helm 3.14 or newer. */
const HELM = findProgram('helm').path;

export function helm(folder: string, command: readonly string[], values: Manifest): Program['exited'] {
  const image = { repository: 'hypercache', ...values['image'] };
  writeFileSync(join(folder, 'values.json'), JSON.stringify({ ...values, image }));
  const args = [...command, join(ROOT, 'infra/helm'), '--namespace', 'cache', '--values', 'values.json'];
  return runProgram([HELM, ...args], folder, { KUBECONFIG: '/dev/null' });
}

export async function render(folder: string, values: object): Promise<Manifest[]> {
  const { code, stdout, output } = await helm(folder, ['template', 'hypercache'], values);
  if (code !== 0) throw new Error(output);
  return parseAllDocuments(stdout).map((document) => {
    if (document.errors.length > 0) throw document.errors[0];
    return document.toJS() as Manifest;
  });
}

export const workload = (manifests: readonly Manifest[], component: string): Manifest | undefined =>
  manifests.find(
    ({ metadata, spec }) => spec?.template && metadata.labels['app.kubernetes.io/component'] === component,
  );

/** The secrets that a user would create before the installation. */
export function userSecrets(folder: string): Record<string, Texts> {
  const issuer = makeCertificate(folder, 'ca');
  const { cert, key } = makeCertificate(folder, 'server', { issuer });
  const read = (path: string): string => readFileSync(path, 'utf8');
  const users = ['gateway', 'storage-node', 'coordinator', 'operator', 'route'];
  return {
    'my-tls': { 'ca.crt': read(issuer.cert), 'tls.crt': read(cert), 'tls.key': read(key) },
    'my-auth': { password: 'my-password' },
    'my-nats': Object.fromEntries(users.map((user) => [user, `passwordOf${user.replace('-', '')}`])),
    'my-creds': { 'nats.creds': 'not used' },
  };
}

interface PodContext {
  readonly folder: string;
  readonly secrets: Record<string, Texts>;
  /** Replaces the addresses in variables, arguments and files. */
  readonly localize?: (text: string) => string;
}

/** Does the kubelet's part for one pod: resolves its variables, and writes its volumes to a local folder. */
export function preparePod(
  manifests: readonly Manifest[],
  component: string,
  ordinal: number,
  { folder, secrets, localize = (text) => text }: PodContext,
): { name: string; env: Texts; command: string[] } {
  const { metadata, spec } = workload(manifests, component) as Manifest;
  const { containers, volumes = [] } = spec.template.spec;
  const { env: variables = [], volumeMounts = [], command = [], args = [] } = containers[0];
  const name = `${metadata.name}-${ordinal}`;
  const root = join(folder, `${name}.root`);
  const find = (kind: string, wanted: string): Manifest | undefined =>
    manifests.find((each) => each.kind === kind && each.metadata.name === wanted);
  const secret = (wanted: string): Texts =>
    secrets[wanted] ??
    Object.fromEntries(Object.entries<string>(find('Secret', wanted)?.data).map(([key, value]) => [key, atob(value)]));
  const local = (text: string): string => localize(text).replaceAll(/\/etc\/(?:hypercache|nats-)/g, `${root}$&`);

  for (const mount of volumeMounts) {
    const volume = [...volumes, ...(spec.volumeClaimTemplates ?? []).map((claim: Manifest) => claim.metadata)].find(
      (each) => each.name === mount.name,
    );
    const files: Texts = volume.secret
      ? secret(volume.secret.secretName)
      : (find('ConfigMap', volume.configMap?.name)?.data ?? {});
    mkdirSync(root + mount.mountPath, { recursive: true });
    for (const key of volume.secret?.items?.map((item: Manifest) => item.key) ?? Object.keys(files)) {
      writeFileSync(join(root, mount.mountPath, key), local(files[key]));
    }
  }

  const fields: Texts = {
    'metadata.name': name,
    'status.podIP': '127.0.0.1',
    "metadata.labels['topology.kubernetes.io/zone']": `zone-${ordinal % 3}`,
  };
  const env: Texts = {};
  for (const { name: variable, value, valueFrom } of variables) {
    const { fieldRef, secretKeyRef } = valueFrom ?? {};
    const text = value ?? (fieldRef ? fields[fieldRef.fieldPath] : secret(secretKeyRef.name)[secretKeyRef.key]);
    if (typeof text !== 'string' || variable in env) throw new Error(`${variable} is repeated or has no text`);
    env[variable] = local(text).replaceAll(/\$\((\w+)\)/g, (_, earlier: string) => env[earlier]);
  }
  return { name, env, command: [...command, ...args].map(local) };
}
