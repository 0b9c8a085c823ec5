/** The OpenAPI description of the settings routes. */
import { ApiBody, ApiConsumes } from '@nestjs/swagger';
import { ConfigController } from '../cluster/config-controller.js';
import { REST_BOUNDS } from '../rest-options.js';
import { describe, jsonResponse, operation, problemResponses } from './describe.js';
import { ref } from './schemas.js';

const SETTING = {
  path: 'logging.level',
  value: 'DEBUG',
  default: 'INFO',
  runtime: true,
  origin: 'changed at run time',
};

export function describeConfig(): void {
  describe(
    ConfigController,
    'read',
    ...operation(
      'config',
      'getConfig',
      'List the settings',
      'Every setting of this gateway, with where its value was set. Secrets are masked.',
    ),
    jsonResponse(200, 'All settings', 'Settings', { settings: [SETTING] }),
    ...problemResponses(),
  );
  describe(
    ConfigController,
    'change',
    ...operation(
      'config',
      'changeConfig',
      'Change settings of every node',
      'Changes all given settings or none. Only settings with `runtime` can change; null restores the value that the nodes ' +
        'started with. Replies once this gateway has applied the change.',
    ),
    ApiConsumes('application/json'),
    ApiBody({
      required: true,
      schema: ref('SettingChanges'),
      examples: {
        change: {
          summary: 'Two changes, one of them a reset',
          value: { 'logging.level': 'DEBUG', 'limits.max_clients': null },
        },
      },
    }),
    jsonResponse(200, 'The settings that were given, as they are now', 'Settings', { settings: [SETTING] }),
    ...problemResponses(
      ['INVALID_REQUEST', 'logging.level is "LOUD"; allowed: one of ERROR, WARN, INFO, DEBUG, TRACE'],
      ['MALFORMED_JSON', 'the body cannot be read as JSON: Unexpected end of JSON input'],
      ['BODY_TOO_LARGE', `the body is longer than ${REST_BOUNDS.maxConfigBodyBytes} bytes`],
      ['UNSUPPORTED_MEDIA_TYPE', 'the body must be application/json'],
      ['CLUSTER_DOWN', 'no coordinator is reachable; nothing was changed'],
      ['TIMEOUT', 'no answer from the coordinator within the deadline; the outcome is unknown'],
    ),
  );
}
