/** Which web pages and host names may use a port. */
export interface BrowserPolicy {
  readonly allowedOrigins: readonly string[];
  /** Names that Host may have, in addition to IP addresses and names that no public page can have. */
  readonly knownHosts: readonly string[];
  /** Whether Host is checked for connections to this address. */
  readonly checksHostOn: (localAddress: string) => boolean;
}
