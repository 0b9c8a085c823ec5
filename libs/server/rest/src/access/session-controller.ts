/** The route that reports the caller's rights, and its reply. */
import { Controller, Get, Inject, Req } from '@nestjs/common';
import { databasesOf, DEFAULT_STORE_NAME } from '#libs/control/cluster';
import { latin1Bytes, utf8Text } from '#libs/foundation/kernel';
import { callerOf, mayRun } from './authorize.js';
import { commandLineRefusal } from './command-line-access.js';
import { COMMAND_ROUTE, ROUTE_COMMANDS, turnedOffName } from './route-commands.js';
import type { RestRequest } from '../http/request-context.js';
import { API_PREFIX, REST_OPTIONS, type RestOptions } from '../rest-options.js';
import { count, flag, list, model, nullable, type Static, text } from '../http/schema.js';

export const SessionReply = model('Session', 'The caller and its rights.', {
  user: nullable(text('Null for a token, and without a login.', 'app')),
  restricted: flag('Whether ACL rules limit the caller.', true),
  stores: list(text('A name.'), 'The stores whose entries the caller may use.', ['default']),
  first_store: text(
    'The store in which its connections start: `default`, unless it is confined to another.',
    'default',
  ),
  confined: flag('Whether the caller may use only that store.', false),
  databases: count('The number of databases in every store.', 16),
  routes: list(
    text('A method and a path.', 'GET stores/{store}/scan'),
    'The routes that the caller may use, at least with some keys and stores.',
  ),
});

/** Reports the caller's own rights, so that a client can leave out what would be refused. It grants nothing. */
@Controller(`${API_PREFIX}/session`)
export class SessionController {
  constructor(@Inject(REST_OPTIONS) private readonly options: RestOptions) {}

  @Get()
  read(@Req() request: RestRequest): Static<typeof SessionReply> {
    const caller = callerOf(request);
    const firstStore = caller.ownStore() ?? DEFAULT_STORE_NAME;
    const routes = [...ROUTE_COMMANDS].filter(([route, command]) =>
      route === COMMAND_ROUTE
        ? commandLineRefusal(caller, this.options) === undefined
        : turnedOffName(command, request, this.options) === undefined && mayRun(request, command(request, firstStore)),
    );
    const stores = this.options.gateway.stores().map(({ name }) => name);
    return {
      user: caller.user === undefined ? null : utf8Text(latin1Bytes(caller.user)),
      restricted: caller.isRestricted(),
      stores: stores.filter((name) => caller.allowsEntries(name)),
      first_store: firstStore,
      confined: caller.ownStore() !== undefined,
      databases: databasesOf(this.options.gateway.routing?.table),
      routes: routes.map(([route]) => route.replaceAll(/:(\w+)/g, '{$1}')),
    };
  }
}
