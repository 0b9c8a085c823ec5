// The REST API of the gateway, as a Nest module.

export { browserGuard } from './http/browser-guard.js';
export type { BrowserPolicy } from './http/browser-policy.js';
export {
  MAX_PROFILE_SECONDS,
  PROFILE_TYPES,
  SELF_NODE,
  type ProfileRequest,
  type ProfileType,
  type ToolOutcome,
  type ToolRequest,
} from './diagnostics/node-tools.js';
export { RestModule } from './rest-module.js';
export type { ExecuteOptions, RestGateway } from './rest-gateway.js';
export { REST_APPLICATION_OPTIONS, setUpRest } from './set-up-rest.js';
