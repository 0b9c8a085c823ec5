// The TCP and TLS listener for Redis clients. It owns the sockets and passes their bytes to a host. The HTTP ports
// share its SocketServer.

export type { ListenerTraffic, ListenerTuning, RespListenerOptions } from './listener-options.js';
export { ListenError } from './listen-error.js';
export { RespListener } from './resp-listener.js';
export { SharedReader, withSharedReads } from './shared-reads.js';
export { SocketServer, type ServerTls, type TlsCredentials } from './socket-server.js';
