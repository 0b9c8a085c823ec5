/**
 * Builds the OpenAPI document. This module imports @nestjs/swagger, so it is loaded only when the documentation is
 * first requested.
 */
import type { INestApplication } from '@nestjs/common';
import { DocumentBuilder, type OpenAPIObject, SwaggerModule } from '@nestjs/swagger';
import { RestModule } from '../rest-module.js';
import { COMPONENTS } from './components.js';
// These modules decorate the controllers when they load.
import './cluster-api.js';
import './databases-api.js';
import './keys-api.js';
import './stores-api.js';

const DESCRIPTION = [
  'Entries, stores and the cluster of HyperCache over HTTP.',
  'Values and keys are bytes; every failure is a problem document (RFC 9457) with a `code` for programs and',
  '`retriable` if nothing was executed. If the user `default` needs a password or `security.rest_tokens` is set,',
  'requests log in with a user (Basic) or a token (Bearer). The ACL rules of the user apply.',
].join('\n');

const TOKEN_SCHEME = 'token';
const USER_SCHEME = 'user';

export function createDocument(app: INestApplication, version: string): OpenAPIObject {
  const config = new DocumentBuilder()
    .setOpenAPIVersion('3.1.0')
    .setTitle('HyperCache')
    .setDescription(DESCRIPTION)
    .setVersion(version)
    .setLicense('Apache-2.0', 'https://www.apache.org/licenses/LICENSE-2.0')
    .addServer('/', 'This gateway')
    .addTag('keys', 'Single entries')
    .addTag('batches', 'Many entries in one request')
    .addTag('search', 'Queries on search indexes')
    .addTag('stores', 'Store definitions and statistics')
    .addTag('cluster', 'Nodes and partitions')
    .addTag('commands', 'Redis commands, and the rights of the caller')
    .addTag('config', 'Settings')
    .addBearerAuth({ type: 'http', scheme: 'bearer', description: 'One of security.rest_tokens' }, TOKEN_SCHEME)
    .addBasicAuth({ type: 'http', scheme: 'basic', description: 'A user and its password, as for AUTH' }, USER_SCHEME)
    .addSecurityRequirements(TOKEN_SCHEME)
    .addSecurityRequirements(USER_SCHEME)
    .build();
  const document = SwaggerModule.createDocument(app, config, { include: [RestModule], autoTagControllers: false });
  document.components = { ...document.components, schemas: COMPONENTS };
  return document;
}
