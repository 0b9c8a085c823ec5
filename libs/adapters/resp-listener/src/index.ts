// The TCP and TLS listener for Redis clients. It owns the sockets and passes their bytes to a host.

export type { ListenerTraffic, ListenerTuning, RespListenerOptions, RespListenerTls } from './listener-options.js';
export { ListenError } from './listen-error.js';
export { RespListener } from './resp-listener.js';
