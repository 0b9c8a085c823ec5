/**
 * The authentication of a connection. The two nodes exchange single-use X25519 public keys over the wrapped bus, whose
 * permissions vouch for their roles. On the connection, each then proves that it knows the shared secret. Reading the bus
 * or the connection does not reveal that secret.
 */
import { createHmac, createPublicKey, diffieHellman, generateKeyPairSync, randomBytes } from 'node:crypto';

/** The magic `HYPD` and the version 1. */
const PREFIX = Buffer.from('HYPD\x01', 'latin1');
const ATTEMPT_BYTES = 16;
export const PROOF_BYTES = 32;
/** The dialer's first bytes: the prefix, the attempt's id and the dialer's proof. */
export const HELLO_BYTES = PREFIX.length + ATTEMPT_BYTES + PROOF_BYTES;

export interface Proofs {
  readonly hello: Buffer;
  /** The listener's response to the hello. */
  readonly welcome: Buffer;
}

export function newAttemptId(): string {
  return randomBytes(ATTEMPT_BYTES).toString('hex');
}

export function attemptIdOf(hello: Buffer): string {
  return hello.toString('hex', PREFIX.length, PREFIX.length + ATTEMPT_BYTES);
}

export class KeyExchange {
  private readonly keys = generateKeyPairSync('x25519');
  readonly publicKey = this.keys.publicKey.export({ type: 'spki', format: 'der' }).toString('base64');

  /** `scope` names the cluster and both nodes. Returns undefined if the peer's key is invalid. */
  proofs(peerKey: string, attemptId: string, scope: string): Proofs | undefined {
    let secret: Buffer;
    try {
      const publicKey = createPublicKey({ key: Buffer.from(peerKey, 'base64'), type: 'spki', format: 'der' });
      secret = diffieHellman({ privateKey: this.keys.privateKey, publicKey });
    } catch {
      return undefined;
    }
    const proof = (side: string): Buffer =>
      createHmac('sha256', secret).update(`${side} ${attemptId} ${scope}`).digest();
    return {
      hello: Buffer.concat([PREFIX, Buffer.from(attemptId, 'hex'), proof('dialer')]),
      welcome: proof('listener'),
    };
  }
}
