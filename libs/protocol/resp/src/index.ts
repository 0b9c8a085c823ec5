// The Redis protocol (RESP2 and RESP3): request scanning, reply encoding and decoding, and Redis-compatible number and
// glob parsing.

export { ConnectionInput, feed } from './connection-input.js';
export { decodeReply, RespError, RespPush, RespVerbatim, type RespValue } from './decode-reply.js';
export { encodeCommand } from './encode-command.js';
export { formatDouble } from '#libs/foundation/kernel';
export { formatScore } from './format-score.js';
export { wildcardRefusal } from './glob-elements.js';
export { globMatch } from './glob-match.js';
export { GlobSet } from './glob-set.js';
export * from './private-channels.js';
export { InlineSplitter } from './inline-splitter.js';
export { parseDouble } from './parse-double.js';
export { parseInt64, parseInteger } from './parse-integer.js';
export { replyLength } from './reply-length.js';
export { ReplyReader } from './reply-reader.js';
export { type ByteRanges, REPLIES, ReplyWriter, type RespVersion } from './reply-writer.js';
export { DEFAULT_SCANNER_LIMITS, type FoundArguments, RequestScanner, type ScannerLimits } from './request-scanner.js';
