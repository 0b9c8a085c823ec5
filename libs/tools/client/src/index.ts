/** The tools' connections to Redis servers, and the errors and messages that all tools share. */
export { type Address, addressText, type ServerAccess } from './address.js';
export { Backoff } from './backoff.js';
export { bytesText, hiddenText, safeJson } from './bytes-text.js';
export { NO_CLUSTER_SUPPORT, readClusterReport } from './cluster-report.js';
export { Connection, type ConnectionOptions, selectOf, type Server, type Unit } from './connection.js';
export { counted, isExpected, keyAt, keyText, type Place, withSentence } from './messages.js';
export { ConnectionLost } from './pipeline.js';
export { ConnectionError, fieldsOf, listOf, type Reply, ReplyError, RespClient } from './resp-client.js';
export { releaseProblem, SUPPORTED_SERVERS } from './server-release.js';
export { type SilenceOptions, SilenceWatch } from './silence-watch.js';
export { NEEDS_TLS, speaksTls } from './speaks-tls.js';
export { StreamReader } from './stream-reader.js';
export { tcpServer } from './tcp-server.js';
export { ToolError } from './tool-error.js';
