// Runs a script or function for a storage node or a gateway: the encoding of a call, and the checks of each command in it.

export { encodeRequest, replyBytes, wholeReply } from './call-bytes.js';
export { type CallReport, encodeTimeReport, readAuditReport, readCallReport, readTimeReport } from './call-reports.js';
export { readDenial } from './denials.js';
export { GatewayAnswers } from './gateway-answers.js';
export { channelKindOf, internalMessage, splitMessages } from './messages.js';
export { ExecutionDeadline, type ExecutionLimits, runLimits } from './execution-limits.js';
export {
  allowsOom,
  type CallableCode,
  declaredKeys,
  FIRST_KEY,
  flagBits,
  kindOf,
  mayWrite,
  requestCallReports,
  requestWords,
  type ScriptCall,
  ScriptCallDecoder,
  ScriptCallEncoder,
  sourceAmong,
  withSources,
} from './script-call.js';
export {
  KILLED,
  type SuspendedScript,
  type RunnerResult,
  type ScriptEnvironment,
  ScriptRunner,
  type ScriptRunnerParts,
} from './script-runner.js';
export { TimeShares } from './time-shares.js';
