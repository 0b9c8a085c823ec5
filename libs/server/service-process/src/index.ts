// How a service is run as a child process. This lib imports no other, so that a parent which only starts a service stays small.

export {
  EMBEDDED_SETTINGS_VARIABLE,
  type EmbeddedOutcome,
  type EmbeddedReport,
  type EmbeddedRequest,
} from './embedded-messages.js';
export { lostTerminalCloser } from './lost-terminal.js';
export { compatibilityFlags, NODE_FLAGS, NODE_TUNABLES } from './node-flags.js';
export { PACKAGE_ROOT, PARENT_GUARD_URL } from './package-paths.js';
export { serviceArguments, serviceEnvironment, signalProcess, type ServiceRole } from './service-process.js';
