/** Creates certificates with openssl, in a folder that the caller removes. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

export interface CertificateFiles {
  readonly cert: string;
  readonly key: string;
}

interface CertificateOptions {
  /** Without an issuer, the certificate is a self-signed CA. */
  readonly issuer?: CertificateFiles;
  readonly passphrase?: string;
  /** Replaces the names of an issued certificate. */
  readonly onlyName?: string;
}

/** `name` is the common name. An issued certificate is valid for localhost, 127.0.0.1 and ::1. */
export function makeCertificate(folder: string, name: string, options: CertificateOptions = {}): CertificateFiles {
  const { issuer, passphrase, onlyName } = options;
  const files = { cert: join(folder, `${name}.crt`), key: join(folder, `${name}.key`) };
  const args = ['req', '-x509', '-days', '2', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1'];
  args.push('-subj', `/CN=${name}`, '-out', files.cert, '-keyout', files.key);
  args.push(...(passphrase === undefined ? ['-nodes'] : ['-passout', `pass:${passphrase}`]));
  if (issuer !== undefined) {
    args.push('-CA', issuer.cert, '-CAkey', issuer.key, '-addext', 'basicConstraints=CA:FALSE');
    args.push('-addext', `subjectAltName=DNS:${onlyName ?? 'localhost,IP:127.0.0.1,IP:::1'}`);
  }
  execFileSync('openssl', args, { stdio: 'pipe' });
  return files;
}
